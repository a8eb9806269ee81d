package org.lockspring.annotation.internal.method;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;
import org.lockspring.InvalidLockDefinitionException;
import org.lockspring.LockKeyException;
import org.lockspring.LockRequest;
import org.lockspring.internal.report.Reporter;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.BeanResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.ParserContext;
import org.springframework.expression.TypedValue;
import org.springframework.expression.common.CompositeStringExpression;
import org.springframework.expression.common.LiteralExpression;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelEvaluationException;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.Indexer;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.SpelNodeImpl;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ObjectUtils;
import org.springframework.util.StringUtils;

/**
 * The key of one annotation, parsed once. Equal values give the same key in every
 * process; a value that cannot guarantee this is refused.
 *
 * @param text the key as the user wrote it, with its placeholders resolved
 * @param method the description of the locked method for messages
 * @param declaring the method whose parameter names the expression uses
 * @param expression the expression; {@code null} if the text itself is the key
 * @param beans finds the beans that the expression uses; {@code null} if it uses none
 */
public record LockKeyExpression(String text, String method, Method declaring, @Nullable SpelNodeImpl expression,
		@Nullable BeanResolver beans) {

	/**
	 * A text without parameters, quotes, and references to beans. It may end with #,
	 * because no parameter name follows.
	 */
	private static final Pattern LITERAL = Pattern.compile("[^@#'\"][^#'\"]*#?");

	/** Methods that put the text of their arguments into their result, even "null". */
	private static final Set<String> JOINING = Set.of("concat", "format", "formatted", "join", "valueOf");

	private static final SpelExpressionParser parser = new SpelExpressionParser();

	private static final ParameterNameDiscoverer parameterNames = new DefaultParameterNameDiscoverer();

	/** The accessors and resolvers cache what they find, and serve every call. */
	private static final StandardEvaluationContext shared = new StandardEvaluationContext();

	/**
	 * Parse a key. The other parameters are those of the record.
	 * @param reporter receives the calls in which a part of the key is empty;
	 * {@code null} if that is no mistake
	 * @throws InvalidLockDefinitionException if the key would fail in every call
	 */
	public static LockKeyExpression parse(String text, String method, Method declaring, @Nullable Reporter reporter,
			ConfigurableBeanFactory beans) {
		EmptyParts empty = (reporter != null) ? new EmptyParts(method + " key", reporter) : null;
		return parse(text, method, declaring, beans, (node) -> strict(node, node, empty));
	}

	/** Parse an expression whose {@linkplain KeyValue value} may have empty parts. */
	public static LockKeyExpression parseValue(String text, String method, Method declaring,
			ConfigurableBeanFactory beans) {
		return parse(text, method, declaring, beans, UnaryOperator.identity());
	}

	private static LockKeyExpression parse(String text, String method, Method declaring, ConfigurableBeanFactory beans,
			UnaryOperator<SpelNodeImpl> rules) {
		String subject = method + " key";
		if (!StringUtils.hasText(text)) {
			throw new InvalidLockDefinitionException(subject, "there is no key",
					"Name what to lock, for example key = \"'order:' + #id\"");
		}
		if (LITERAL.matcher(text).matches()) {
			return new LockKeyExpression(text, method, declaring, null, null);
		}
		try {
			String expression = text.contains("#{")
					? concatenation(parser.parseExpression(text, ParserContext.TEMPLATE_EXPRESSION)) : text;
			SpelNodeImpl node = (SpelNodeImpl) parser.parseRaw(expression).getAST();
			LockKeyCheck check = new LockKeyCheck(text, subject, declaring, parameterNames.getParameterNames(declaring),
					beans);
			check.checkKey(node);
			return new LockKeyExpression(text, method, declaring, rules.apply(node),
					check.usesBeans() ? new BeanFactoryResolver(beans) : null);
		}
		catch (ParseException | IllegalStateException ex) {
			throw new InvalidLockDefinitionException(subject,
					"\"%s\" is not an expression: %s".formatted(text, ex.getMessage()), LockKeyCheck.remedy(text), ex);
		}
	}

	/**
	 * Return a template as an expression: {@code order:#{#id}} becomes
	 * {@code '' + 'order:' + (#id)}.
	 */
	private static String concatenation(Expression template) {
		if (!(template instanceof CompositeStringExpression composite)) {
			return template.getExpressionString();
		}
		return Arrays.stream(composite.getExpressions())
			.map((part) -> (part instanceof LiteralExpression)
					? "'" + part.getExpressionString().replace("'", "''") + "'"
					: "(" + part.getExpressionString() + ")")
			.collect(Collectors.joining(" + ", "'' + ", ""));
	}

	/**
	 * Return an expression whose {@code +} refuses operands without a stable text,
	 * wherever the result can become a part of the key.
	 * @param whole the concatenation that has the node as an operand, or else the node
	 */
	private static SpelNodeImpl strict(SpelNodeImpl node, SpelNode whole, @Nullable EmptyParts empty) {
		int start = node.getStartPosition();
		int end = node.getEndPosition();
		SpelNodeImpl[] children = new SpelNodeImpl[node.getChildCount()];
		boolean plus = node instanceof OpPlus && children.length == 2;
		Arrays.setAll(children, (i) -> strict((SpelNodeImpl) node.getChild(i), plus ? whole : node.getChild(i), empty));
		if (plus) {
			Arrays.setAll(children, (i) -> new Operand((empty != null) ? empty.watch(children[i], false) : children[i],
					() -> KeyLists.projection(whole, node.getChild(i))));
			return new OpPlus(start, end, children);
		}
		if (node instanceof CompoundExpression) {
			return new CompoundExpression(start, end, children);
		}
		if (node instanceof Ternary) {
			return new Ternary(start, end, children);
		}
		if (node instanceof Elvis) {
			return new Elvis(start, end, children);
		}
		if (node instanceof InlineList) {
			return new InlineList(start, end, children);
		}
		if (node instanceof Projection) {
			return new Projection(node.isNullSafe(), start, end, children[0]);
		}
		if (node instanceof Indexer) {
			return new Indexer(node.isNullSafe(), start, end, children[0]);
		}
		if (node instanceof MethodReference reference) {
			if (empty != null && JOINING.contains(reference.getName())) {
				Arrays.setAll(children, (i) -> empty.watch(children[i], true));
			}
			return new MethodReference(node.isNullSafe(), reference.getName(), start, end, children);
		}
		return node;
	}

	/**
	 * Evaluate the key for one call. Messages name the method and the expression, but
	 * never a value.
	 * @return at least one key; none is blank, and no two are equal
	 * @throws LockKeyException if the call has no usable key
	 */
	public List<String> keys(Root call) {
		if (this.expression == null) {
			return List.of(this.text);
		}
		try {
			Object value = this.expression.getValue(state(call));
			return KeyLists.isList(value) ? keys(KeyLists.elements(value, this::source)) : List.of(key(value, "it"));
		}
		catch (InvalidLockDefinitionException ex) {
			throw ex; // an empty part
		}
		catch (LockKeyException ex) {
			throw failure("cannot be used: " + ex.getMessage(), ex.getCause());
		}
		catch (RuntimeException ex) {
			// The exception's own message may contain values
			String reason = (ex instanceof SpelEvaluationException spel) ? spel.getMessageCode().name()
					: ex.getClass().getSimpleName();
			throw failure("could not be evaluated: " + reason + KeyLists.hint(ex), ex);
		}
	}

	/**
	 * Return the expression without the checks of its values. It must not be a literal.
	 */
	public SpelNode syntax() {
		return parser.parseRaw(source()).getAST();
	}

	/** Return the text in a form that can be a part of another expression. */
	private String source() {
		return this.text.contains("#{")
				? concatenation(parser.parseExpression(this.text, ParserContext.TEMPLATE_EXPRESSION)) : this.text;
	}

	ExpressionState state(Root call) {
		MethodBasedEvaluationContext context = new MethodBasedEvaluationContext(call, this.declaring, call.args(),
				parameterNames);
		shared.applyDelegatesTo(context);
		if (this.beans != null) {
			context.setBeanResolver(this.beans);
		}
		return new UnlimitedState(context);
	}

	/** Return this key as plain text if it is only a text in quotes. */
	public LockKeyExpression unquoted() {
		return (this.expression instanceof StringLiteral)
				? new LockKeyExpression(name(), this.method, this.declaring, null, null) : this;
	}

	/**
	 * Return the key as it is declared, the same for every call: {@code order:#{#id}} and
	 * {@code 'order:' + #id} are <code>order:{id}</code>.
	 */
	public String name() {
		return (this.expression != null) ? name(this.expression) : this.text;
	}

	private static String name(SpelNode node) {
		if (node instanceof OpPlus && node.getChildCount() == 2) {
			return name(node.getChild(0)) + name(node.getChild(1));
		}
		if (node instanceof Operand) {
			return name(node.getChild(0));
		}
		if (node instanceof InlineList) {
			return IntStream.range(0, node.getChildCount())
				.mapToObj((index) -> name(node.getChild(index)))
				.collect(Collectors.joining(", "));
		}
		return (node instanceof Literal literal) ? String.valueOf(literal.getLiteralValue().getValue())
				: "{" + node.toStringAST().replace("#", "") + "}";
	}

	private LockKeyException failure(String problem, @Nullable Throwable cause) {
		return new LockKeyException("Lock key \"%s\" of %s %s".formatted(this.text, this.method, problem), cause);
	}

	/** The stored keys of submissions depend on this refusing nested lists. */
	static List<String> keys(@Nullable Object value) {
		if (ObjectUtils.isArray(value)) {
			return keys(Arrays.asList(ObjectUtils.toObjectArray(value)));
		}
		if (!(value instanceof Collection<?> elements)) {
			return List.of(key(value, "it"));
		}
		if (elements.isEmpty()) {
			throw new LockKeyException("it has no elements");
		}
		return elements.stream().map((element) -> key(element, "one of its elements")).distinct().toList();
	}

	private static String key(@Nullable Object value, String subject) {
		String text = text(value, subject);
		if (text.isBlank()) {
			throw new LockKeyException(subject + " is blank");
		}
		return text;
	}

	static String text(@Nullable Object value, String subject) {
		if (value instanceof Collection<?> || value instanceof Map<?, ?> || value instanceof Optional<?>
				|| ObjectUtils.isArray(value)) {
			String type = (value instanceof byte[]) ? "byte[]. " + KeyLists.ENCODE_BYTES
					: ObjectUtils.nullSafeClassName(value);
			throw new LockKeyException(subject + " is not a single value: its type is " + type);
		}
		return LockRequest.keyOf(value, subject);
	}

	/** The root object of key expressions. A static method has no target. */
	@SuppressWarnings("ArrayRecordComponent") // as the root object of @Cacheable has it
	public record Root(Method method, Class<?> targetClass, @Nullable Object target, @Nullable Object[] args) {

		/** SpEL calls this method, which must be public. */
		public String getMethodName() {
			return this.method.getName();
		}

	}

	/**
	 * Recent versions of Spring stop an expression after 10,000 operations, which a
	 * projection reaches with 5,000 elements. That protects against untrusted
	 * expressions, but a key is the application's own code, and has its own limit.
	 */
	private static final class UnlimitedState extends ExpressionState {

		UnlimitedState(EvaluationContext context) {
			super(context);
		}

		/** Versions without the limit lack this method, and never call it. */
		@Override
		public void trackOperation() {
		}

	}

	/**
	 * An operand of {@code +}. SpEL itself appends "null" and the hash codes of objects:
	 * all calls whose argument is null would share one lock, and equal objects would not.
	 */
	private static final class Operand extends SpelNodeImpl {

		private final Supplier<String> remedyForList;

		Operand(SpelNodeImpl node, Supplier<String> remedyForList) {
			super(node.getStartPosition(), node.getEndPosition(), node);
			this.remedyForList = remedyForList;
		}

		@Override
		public TypedValue getValueInternal(ExpressionState state) {
			Object value = this.children[0].getValue(state);
			if (KeyLists.isList(value)) {
				throw new LockKeyException("%s is not a single value: its type is %s. %s".formatted(toStringAST(),
						ObjectUtils.nullSafeClassName(value), this.remedyForList.get()));
			}
			String text = text(value, "a part of it");
			return new TypedValue((value instanceof Number) ? value : text);
		}

		@Override
		public String toStringAST() {
			return this.children[0].toStringAST();
		}

	}

}
