package org.lockspring.web;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;

import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.lockspring.autoconfigure.LockProblemDetailsAutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;

class MvcProblemDetailsTests extends ProblemDetailsContract {

	@Override
	String enabled() {
		return "spring.mvc.problemdetails.enabled=true";
	}

	@Override
	Class<?> problemAdvice() {
		return ProblemAdvice.class;
	}

	@Override
	List<Class<?>> lowLevelHandlers() {
		return List.of(UnorderedResolver.class);
	}

	@Override
	void run(List<String> properties, List<Class<?>> beans, Consumer<Client> test) {
		new WebApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(JacksonAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
							WebMvcAutoConfiguration.class, LockProblemDetailsAutoConfiguration.class))
			.withPropertyValues(properties.toArray(String[]::new))
			.withUserConfiguration(Failing.class)
			.withUserConfiguration(beans.toArray(Class<?>[]::new))
			.run((context) -> {
				MockMvc mvc = MockMvcBuilders.webAppContextSetup(context).build();
				test.accept((path) -> post(mvc, path));
			});
	}

	private static Response post(MockMvc mvc, String path) {
		try {
			MvcResult result = mvc.perform(MockMvcRequestBuilders.post(path)).andReturn();
			if (result.getRequest().isAsyncStarted()) {
				result = mvc.perform(MockMvcRequestBuilders.asyncDispatch(result)).andReturn();
			}
			MockHttpServletResponse response = result.getResponse();
			return new Response(response.getStatus(), response.getContentType(),
					response.getContentAsString(StandardCharsets.UTF_8));
		}
		catch (ServletException ex) {
			// The container would answer
			return new Response(500, "", "");
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	@ControllerAdvice
	static class ProblemAdvice extends ResponseEntityExceptionHandler {

	}

	static class UnorderedResolver implements HandlerExceptionResolver {

		@Override
		public ModelAndView resolveException(HttpServletRequest request, HttpServletResponse response, Object handler,
				Exception ex) {
			response.setStatus(OWN);
			return new ModelAndView();
		}

	}

}
