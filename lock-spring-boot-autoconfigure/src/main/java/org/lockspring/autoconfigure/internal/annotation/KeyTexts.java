package org.lockspring.autoconfigure.internal.annotation;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.lockspring.annotation.internal.method.LockKeyExpression;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Plain;
import org.lockspring.autoconfigure.internal.annotation.CodeValue.Text;

import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Indexer;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.IntLiteral;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.expression.spel.ast.VariableReference;

/**
 * Evaluates a key for arguments that are known only from a class file, so that the keys
 * of a caller and of the method that it calls can be compared.
 *
 * @param arguments without the receiver; missing ones are unknown
 */
record KeyTexts(LockKeyExpression key, List<CodeValue> arguments) {

	private static final Text ROOT = Text.symbol("root");

	/** Return a text for each key of the call, and one for all keys of a projection. */
	Stream<Text> all() {
		return (this.key.expression() == null) ? Stream.of(new Text(this.key.text())) : keys(this.key.syntax(), ROOT);
	}

	private Stream<Text> keys(SpelNode node, Text scope) {
		int last = node.getChildCount() - 1;
		if (node instanceof InlineList) {
			return IntStream.rangeClosed(0, last).mapToObj(node::getChild).flatMap((child) -> keys(child, scope));
		}
		if (node instanceof CompoundExpression && node.getChild(last) instanceof Projection projection) {
			return keys(projection.getChild(0), chain(node, last, scope).element());
		}
		return Stream.of(text(node, scope, scope));
	}

	private Text chain(SpelNode compound, int length, Text scope) {
		Text text = scope;
		for (int i = 0; i < length; i++) {
			text = text(compound.getChild(i), text, scope);
		}
		return text;
	}

	/**
	 * Return the text of a node.
	 * @param target the value before the dot
	 * @param scope the value that names without a dot refer to
	 */
	private Text text(SpelNode node, Text target, Text scope) {
		if (node instanceof Literal literal) {
			return new Text(String.valueOf(literal.getLiteralValue().getValue()));
		}
		if (node instanceof VariableReference) {
			return variable(node.toStringAST().substring(1), scope);
		}
		if (node instanceof CompoundExpression) {
			return chain(node, node.getChildCount(), scope);
		}
		if (node instanceof OpPlus && node.getChildCount() == 2) {
			return text(node.getChild(0), scope, scope).plus(text(node.getChild(1), scope, scope));
		}
		if (node instanceof PropertyOrFieldReference property) {
			return member(target, property.getName());
		}
		if (node instanceof MethodReference method && node.getChildCount() == 0) {
			return member(target, method.getName());
		}
		if (node instanceof Indexer && target.equals(member(ROOT, "args")) && node.getChild(0) instanceof IntLiteral) {
			return argument(Integer.parseInt(node.getChild(0).toStringAST()));
		}
		// Any other operation has equal results for equal operands
		Text inner = (node instanceof Projection || node instanceof Selection) ? target.element() : scope;
		StringBuilder operation = new StringBuilder(target.chars()).append((node instanceof MethodReference method)
				? method.getName() : (node.getChildCount() == 0) ? node.toStringAST() : node.getClass().getName());
		for (int i = 0; i < node.getChildCount(); i++) {
			operation.append(',').append(text(node.getChild(i), inner, inner).chars());
		}
		return Text.symbol(operation.toString());
	}

	private Text member(Text target, String name) {
		Text member = target.member(name);
		if (member.equals(ROOT.member("target"))) {
			return Plain.THIS.text();
		}
		if (member.equals(ROOT.member("methodName"))) {
			return new Text(this.key.declaring().getName());
		}
		if (member.equals(ROOT.member("args"))) {
			return IntStream.range(0, this.key.declaring().getParameterCount())
				.mapToObj(this::argument)
				.reduce(member, Text::plus);
		}
		return member.equals(ROOT.member("method")) ? Text.symbol(this.key.method()) : member;
	}

	private Text variable(String name, Text scope) {
		String[] names = new DefaultParameterNameDiscoverer().getParameterNames(this.key.declaring());
		for (int i = 0; i < this.key.declaring().getParameterCount(); i++) {
			if (name.equals("p" + i) || name.equals("a" + i)
					|| (names != null && i < names.length && name.equals(names[i]))) {
				return argument(i);
			}
		}
		return name.equals("this") ? scope : ROOT;
	}

	private Text argument(int index) {
		return (index < this.arguments.size()) ? this.arguments.get(index).text() : Text.UNKNOWN;
	}

}
