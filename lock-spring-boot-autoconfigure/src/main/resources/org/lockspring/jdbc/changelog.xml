<?xml version="1.0" encoding="UTF-8"?>
<!-- Creates the library's tables that are missing. Applications store the path, the ids and the author: never change them -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
	xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
	xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-3.8.xsd"
	logicalFilePath="org/lockspring/jdbc/changelog.xml">

	<!-- The first value of a parameter counts, so those of the application win -->
	<property name="lock.tables.schema" value=""/>
	<property name="lock.tables.prefix" value="lock_"/>

	<property name="lock.tables.platform" value="h2" dbms="h2"/>
	<property name="lock.tables.platform" value="postgresql" dbms="postgresql"/>
	<property name="lock.tables.platform" value="mysql" dbms="mysql"/>
	<property name="lock.tables.platform" value="mariadb" dbms="mariadb"/>
	<property name="lock.tables.platform" value="oracle" dbms="oracle"/>
	<property name="lock.tables.platform" value="sqlserver" dbms="mssql"/>
	<property name="lock.tables.platform" value="standard"/>

	<changeSet id="${lock.tables.prefix}entry" author="lockspring">
		<validCheckSum>ANY</validCheckSum>
		<preConditions onFail="MARK_RAN">
			<not><tableExists schemaName="${lock.tables.schema}" tableName="${lock.tables.prefix}entry"/></not>
		</preConditions>
		<sqlFile path="schema-lock-${lock.tables.platform}.sql" relativeToChangelogFile="true" encoding="UTF-8"/>
		<!-- Instances may still use the table, and it may be older than this change -->
		<rollback/>
		<modifySql>
			<replace replace="lock_entry" with="${lock.tables.schema}.${lock.tables.prefix}entry"/>
			<regExpReplace replace="(?&lt;!\w)\." with=""/>
		</modifySql>
	</changeSet>

	<changeSet id="${lock.tables.prefix}fence" author="lockspring">
		<validCheckSum>ANY</validCheckSum>
		<preConditions onFail="MARK_RAN">
			<not><tableExists schemaName="${lock.tables.schema}" tableName="${lock.tables.prefix}fence"/></not>
		</preConditions>
		<sqlFile path="schema-fence-${lock.tables.platform}.sql" relativeToChangelogFile="true" encoding="UTF-8"/>
		<!-- Instances may still use the table, and it may be older than this change -->
		<rollback/>
		<modifySql>
			<replace replace="lock_fence" with="${lock.tables.schema}.${lock.tables.prefix}fence"/>
			<regExpReplace replace="(?&lt;!\w)\." with=""/>
		</modifySql>
	</changeSet>

	<changeSet id="${lock.tables.prefix}run" author="lockspring">
		<validCheckSum>ANY</validCheckSum>
		<preConditions onFail="MARK_RAN">
			<not><tableExists schemaName="${lock.tables.schema}" tableName="${lock.tables.prefix}run"/></not>
		</preConditions>
		<sqlFile path="schema-run-${lock.tables.platform}.sql" relativeToChangelogFile="true" encoding="UTF-8"/>
		<!-- Instances may still use the table, and it may be older than this change -->
		<rollback/>
		<modifySql>
			<replace replace="lock_run" with="${lock.tables.schema}.${lock.tables.prefix}run"/>
			<regExpReplace replace="(?&lt;!\w)\." with=""/>
		</modifySql>
	</changeSet>

</databaseChangeLog>
