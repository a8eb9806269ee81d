package org.lockspring.messaging.internal.kafka;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.messaging.internal.ListenerGuard;
import org.lockspring.messaging.internal.Verdict;

import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ContainerProperties;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyBoolean;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.mockingDetails;

/**
 * All methods of the interface have a default, so the compiler does not notice a new one.
 */
@Tag("extended")
class ForwardingErrorHandlerTests {

	static Stream<Method> methods() {
		return Stream.of(CommonErrorHandler.class.getMethods())
			.filter((method) -> !Modifier.isStatic(method.getModifiers()));
	}

	@ParameterizedTest
	@MethodSource("methods")
	void callThatConcernsNoLockReachesTheReplacedHandler(Method method) throws ReflectiveOperationException {
		ListenerGuard guard = mock();
		given(guard.judge(any(), anyInt(), anyBoolean())).willReturn(Verdict.FAIL);
		KafkaDeliveries<?, ?> deliveries = mock();
		given(deliveries.guard(any())).willReturn(guard);
		CommonErrorHandler ordinary = mock(CommonErrorHandler.class, RETURNS_MOCKS);
		Object[] arguments = Stream.of(method.getParameterTypes())
			.map((type) -> (type == boolean.class) ? (Object) true : mock(type))
			.toArray();
		for (CommonErrorHandler handler : List.of(new RollingBackErrorHandler(ordinary, deliveries),
				new LockErrorHandler(ordinary, deliveries, new ContainerProperties("orders")))) {
			method.invoke(handler, arguments);
		}
		assertThat(mockingDetails(ordinary).getInvocations()).extracting((call) -> call.getMethod().getName())
			.containsExactly(method.getName(), method.getName());
	}

}
