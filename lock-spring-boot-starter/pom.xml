<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
	<!-- Makes Gradle read src/main/gradle/module.json instead of this file -->
	<!-- do_not_remove: published-with-gradle-metadata -->
	<modelVersion>4.0.0</modelVersion>
	<parent>
		<groupId>org.lockspring</groupId>
		<artifactId>lock-spring-boot</artifactId>
		<version>0.1.0-SNAPSHOT</version>
	</parent>

	<artifactId>lock-spring-boot-starter</artifactId>
	<name>Lock for Spring Boot: starter</name>
	<description>Starter for distributed locks with fencing tokens, in Redis, SQL databases, MongoDB, etcd or ZooKeeper</description>

	<properties>
		<!-- The versions of the oldest supported Spring Boot, so that no build tool raises an application's -->
		<oldest.spring-boot>3.4.0</oldest.spring-boot>
		<oldest.aspectj>1.9.22.1</oldest.aspectj>
	</properties>

	<dependencies>
		<dependency>
			<groupId>org.lockspring</groupId>
			<artifactId>lock-spring-boot-autoconfigure</artifactId>
		</dependency>
		<dependency>
			<groupId>org.lockspring</groupId>
			<artifactId>lock-spring-boot-3</artifactId>
		</dependency>
		<dependency>
			<groupId>org.springframework.boot</groupId>
			<artifactId>spring-boot-starter</artifactId>
			<version>${oldest.spring-boot}</version>
		</dependency>
		<dependency>
			<!-- Not spring-boot-starter-aspectj: Spring Boot 3 has another name for it -->
			<groupId>org.aspectj</groupId>
			<artifactId>aspectjweaver</artifactId>
			<version>${oldest.aspectj}</version>
		</dependency>
	</dependencies>

	<build>
		<plugins>
			<plugin>
				<groupId>org.apache.maven.plugins</groupId>
				<artifactId>maven-jar-plugin</artifactId>
				<configuration>
					<!-- The name that the JVM has derived from the file of each release -->
					<archive>
						<manifestEntries>
							<Automatic-Module-Name>lock.spring.boot.starter</Automatic-Module-Name>
						</manifestEntries>
					</archive>
				</configuration>
			</plugin>
			<!-- Gradle's module metadata can say what a pom cannot: that any version of the application wins -->
			<plugin>
				<groupId>org.apache.maven.plugins</groupId>
				<artifactId>maven-resources-plugin</artifactId>
				<executions>
					<execution>
						<id>gradle-metadata</id>
						<phase>prepare-package</phase>
						<goals>
							<goal>copy-resources</goal>
						</goals>
						<configuration>
							<outputDirectory>${project.build.directory}</outputDirectory>
							<overwrite>true</overwrite>
							<resources>
								<resource>
									<directory>src/main/gradle</directory>
									<filtering>true</filtering>
								</resource>
							</resources>
						</configuration>
					</execution>
				</executions>
			</plugin>
			<plugin>
				<groupId>org.codehaus.mojo</groupId>
				<artifactId>build-helper-maven-plugin</artifactId>
				<executions>
					<execution>
						<id>gradle-metadata</id>
						<goals>
							<goal>attach-artifact</goal>
						</goals>
						<configuration>
							<artifacts>
								<artifact>
									<file>${project.build.directory}/module.json</file>
									<type>module</type>
								</artifact>
							</artifacts>
						</configuration>
					</execution>
				</executions>
			</plugin>
		</plugins>
	</build>

	<profiles>
		<profile>
			<id>release</id>
			<build>
				<plugins>
					<plugin>
						<groupId>org.apache.maven.plugins</groupId>
						<artifactId>maven-antrun-plugin</artifactId>
						<executions>
							<execution>
								<!-- Restores the comment for Gradle. The flatten plugin's keepCommentsInPom loses the XML namespace -->
								<phase>prepare-package</phase>
								<goals>
									<goal>run</goal>
								</goals>
								<configuration>
									<target>
										<replace file="${project.build.directory}/.flattened-pom.xml" encoding="UTF-8" failOnNoReplacements="true" token="&lt;modelVersion>" value="&lt;!-- do_not_remove: published-with-gradle-metadata -->&lt;modelVersion>"/>
									</target>
								</configuration>
							</execution>
							<execution>
								<!-- The starter is the last module that is deployed -->
								<id>bundle</id>
								<phase>deploy</phase>
								<goals>
									<goal>run</goal>
								</goals>
								<configuration>
									<target>
										<delete file="${release.directory}/bundle.zip"/>
										<zip destfile="${release.directory}/bundle.zip" basedir="${release.directory}/staging" includes="**/${project.version}/*" filesonly="true"/>
									</target>
								</configuration>
							</execution>
						</executions>
					</plugin>
					<plugin>
						<!-- Repositories require Javadoc, and there is none without a class -->
						<groupId>org.apache.maven.plugins</groupId>
						<artifactId>maven-jar-plugin</artifactId>
						<executions>
							<execution>
								<id>javadoc</id>
								<goals>
									<goal>jar</goal>
								</goals>
								<configuration>
									<classifier>javadoc</classifier>
								</configuration>
							</execution>
						</executions>
					</plugin>
				</plugins>
			</build>
		</profile>
	</profiles>
</project>
