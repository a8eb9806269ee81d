package org.lockspring.mongodb;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.lockspring.CurrentLock;
import org.lockspring.LockMode;
import org.lockspring.LockOutcomeUnknownException;
import org.lockspring.LockRequest;
import org.lockspring.core.LockSettings;
import org.lockspring.core.LockTemplate;
import org.lockspring.fencing.FencingToken;
import org.lockspring.fencing.GuardedResourceContract;
import org.lockspring.fencing.HeldToken;
import org.lockspring.fencing.StaleFencingTokenException;
import org.lockspring.memory.MemoryLockBackend;
import org.springframework.data.annotation.Id;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.mapping.Field;
import org.springframework.data.mongodb.core.mapping.FieldType;
import org.springframework.data.mongodb.core.mapping.MongoId;
import org.springframework.data.mongodb.core.query.Update;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

/** What {@link FencedDocuments} guarantees on any server. */
abstract class FencedDocumentsContract extends GuardedResourceContract {

	private static final String HEX = "5f1d7a3b9c8e4d2a6b0c1e3f";

	private final MongoTemplate mongo;

	private final FencedDocuments documents;

	FencedDocumentsContract(MongoTemplate mongo) {
		this.mongo = mongo;
		this.documents = new FencedDocuments(mongo);
	}

	@Override
	protected Resource create() {
		MongoTemplate template = this.mongo;
		Account created = template.insert(new Account(UUID.randomUUID().toString(), 0));
		return new Resource() {

			@Override
			public List<Runnable> increment(FencingToken token) {
				FencedDocuments instance = new FencedDocuments(template);
				AtomicLong read = new AtomicLong();
				return List.of(() -> with(token, () -> instance.claim(created.id(), Account.class)),
						() -> read.set(number()), () -> with(token, () -> instance.update(created.id(),
								Update.update("balance", read.get() + 1), Account.class)));
			}

			@Override
			public long number() {
				return template.findById(created.id(), Account.class).balance();
			}

		};
	}

	private static void with(FencingToken token, Runnable request) {
		CurrentLock.with(new HeldToken("app:{k}", token), () -> {
			request.run();
			return null;
		});
	}

	@Test
	void documentBelongsToTheLatestHolder() {
		FencingToken older = new FencingToken(1, "a");
		FencingToken newer = new FencingToken(2, "b");
		this.mongo.insert(new Account("one", 5));
		with(older, () -> assertThat(this.documents.claim("one", Account.class)).isEqualTo(new Account("one", 5)));
		with(older, () -> assertThat(this.documents.claim("one", Account.class)).isNotNull());
		with(newer, () -> assertThat(this.documents.claim("one", Account.class)).isNotNull());
		with(older, () -> {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.claim("one", Account.class))
				.withMessageContaining("Account one")
				.satisfies((ex) -> assertThat(ex.getNewest()).isEqualTo(newer));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.update("one", Update.update("balance", 6), Account.class));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.delete("one", Account.class));
		});
		assertThat(this.mongo.findById("one", Account.class)).isEqualTo(new Account("one", 5));
		with(newer, () -> assertThat(this.documents.delete("one", Account.class)).isTrue());
		with(newer, () -> assertThat(this.documents.delete("one", Account.class)).isFalse());
	}

	@ParameterizedTest(name = "{0}")
	@MethodSource("entitiesAndTheirIds")
	void staleHolderIsRefusedWithEveryKindOfId(Object entity, Object id) {
		Class<?> type = entity.getClass();
		Update update = Update.update("balance", 6);
		this.mongo.insert(entity);
		with(new FencingToken(2, "b"), () -> assertThat(this.documents.claim(id, type)).isEqualTo(entity));
		with(new FencingToken(1, "a"), () -> {
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.claim(id, type));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.update(id, update, type));
			assertThatExceptionOfType(StaleFencingTokenException.class)
				.isThrownBy(() -> this.documents.delete(id, type));
		});
		with(new FencingToken(3, "c"),
				() -> assertThatIllegalStateException().isThrownBy(() -> this.documents.update(id, update, type)));
		with(new FencingToken(2, "b"), () -> {
			assertThat(this.documents.update(id, update, type)).isTrue();
			assertThat(this.documents.delete(id, type)).isTrue();
			assertThat(this.documents.claim(id, type)).isNull();
		});
	}

	static Stream<Arguments> entitiesAndTheirIds() {
		ObjectId objectId = new ObjectId(HEX);
		UUID uuid = UUID.randomUUID();
		Key key = new Key(HEX, 7);
		return Stream.of(arguments(new Account(HEX, 5), HEX), arguments(new AnnotatedId(HEX), HEX),
				arguments(new PlainMongoId(HEX), HEX), arguments(new PlainMongoId("text"), "text"),
				arguments(new StoredAsString(HEX), HEX), arguments(new StoredAsObjectId(HEX), HEX),
				arguments(new ObjectIdAsString(objectId), objectId), arguments(new NativeId(objectId), objectId),
				arguments(new NativeId(objectId), HEX), arguments(new NumberAsString(7L), 7L),
				arguments(new UuidId(uuid), uuid), arguments(new UuidAsString(uuid), uuid),
				arguments(new FieldId(HEX), HEX), arguments(new OtherFieldNamedId(HEX, "other"), HEX),
				arguments(new CompositeId(key), key));
	}

	@Test
	void documentThatDoesNotExistIsNotCreated() {
		with(new FencingToken(1, "a"), () -> {
			assertThat(this.documents.claim("none", Account.class)).isNull();
			assertThat(this.documents.update("none", Update.update("balance", 6), Account.class)).isFalse();
		});
		assertThat(this.mongo.findById("none", Account.class)).isNull();
	}

	@Test
	void updateWithoutAClaimIsAMistake() {
		this.mongo.insert(new Account("two", 5));
		with(new FencingToken(1, "a"),
				() -> assertThatIllegalStateException()
					.isThrownBy(() -> this.documents.update("two", Update.update("balance", 6), Account.class))
					.withMessageContaining("claim(...)"));
	}

	@Test
	void lockProvidesTheToken() {
		this.mongo.insert(new Account("three", 5));
		LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("app"));
		locks.execute(LockRequest.of("three").withMode(LockMode.CORRECTNESS), (lease) -> {
			long balance = this.documents.claim("three", Account.class).balance();
			return this.documents.update("three", Update.update("balance", balance + 1), Account.class);
		});
		assertThat(this.mongo.findById("three", Account.class)).isEqualTo(new Account("three", 6));
	}

	@Test
	void refusalAfterAnAcceptedUpdateIsAnUnknownOutcome() {
		this.mongo.insert(new Account("four", 5));
		LockTemplate locks = new LockTemplate(new MemoryLockBackend(), new LockSettings("app"));
		assertThatExceptionOfType(LockOutcomeUnknownException.class)
			.isThrownBy(() -> locks.execute(LockRequest.of("four").withMode(LockMode.CORRECTNESS), (lease) -> {
				this.documents.claim("four", Account.class);
				this.documents.update("four", Update.update("balance", 6), Account.class);
				with(new FencingToken(Long.MAX_VALUE, "b"), () -> this.documents.claim("four", Account.class));
				return this.documents.delete("four", Account.class);
			}))
			.withCauseInstanceOf(StaleFencingTokenException.class);
	}

	private record Account(String id, long balance) {
	}

	record AnnotatedId(@Id String number) {
	}

	record PlainMongoId(@MongoId String id) {
	}

	record StoredAsString(@MongoId(FieldType.STRING) String number) {
	}

	record StoredAsObjectId(@MongoId(FieldType.OBJECT_ID) String id) {
	}

	record ObjectIdAsString(@MongoId(FieldType.STRING) ObjectId id) {
	}

	record NativeId(ObjectId id) {
	}

	record NumberAsString(@MongoId(FieldType.STRING) Long id) {
	}

	record UuidId(UUID id) {
	}

	record UuidAsString(@MongoId(FieldType.STRING) UUID id) {
	}

	record FieldId(@Id @Field(name = "_id", targetType = FieldType.STRING) String number) {
	}

	record OtherFieldNamedId(@MongoId String number, @Field("id") String id) {
	}

	record CompositeId(@Id Key id) {
	}

	record Key(@Field("t") String tenant, @Field("n") int number) {
	}

}
