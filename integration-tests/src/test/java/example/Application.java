package example;

import org.lockspring.internal.report.Reporter;

import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.launch.support.TaskExecutorJobOperator;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.FullyQualifiedAnnotationBeanNameGenerator;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The application that contains the examples of the documentation.
 * {@code DocumentationTests} compiles the ones in Java into this package.
 */
@SpringBootApplication(nameGenerator = FullyQualifiedAnnotationBeanNameGenerator.class)
class Application {

	/** {@code BatchRecipeContract} runs the example that needs these two. */
	@Bean
	JobOperator jobOperator() {
		return new TaskExecutorJobOperator() {

			@Override
			public void afterPropertiesSet() {
			}

		};
	}

	@Bean
	Job job() {
		return (execution) -> {
		};
	}

	@Bean
	ApplicationRunner examplesStartWithoutAReport(Reporter reporter) {
		return (arguments) -> assertThat(reporter.reports()).isEmpty();
	}

}
