package org.lockspring.laws;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

import jakarta.persistence.CascadeType;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import org.springframework.context.annotation.Bean;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.support.JpaRepositoryFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.annotation.Transactional;

/** The entities that a request edits, and the beans that read and store them. */
class RequestModel {

	@Bean
	PersistenceManagedTypes managedTypes() {
		return PersistenceManagedTypes.of(Profile.class.getName(), Remark.class.getName());
	}

	@Bean
	JpaRepositoryFactoryBean<Profiles, Profile, Integer> profiles() {
		return new JpaRepositoryFactoryBean<>(Profiles.class);
	}

	@Bean
	ProfileService profileService() {
		return new ProfileService();
	}

	interface Profiles extends JpaRepository<Profile, Integer> {

		long countByScoreGreaterThan(int score);

	}

	static class ProfileService {

		@Transactional
		public void write() {
			// The commit stores all pending changes
		}

		@Transactional(readOnly = true)
		public long read(LongSupplier query) {
			return query.getAsLong();
		}

	}

	@Entity(name = "request_profile")
	static class Profile {

		@Id
		Integer id;

		int score;

		@Embedded
		Address address;

		@ElementCollection
		@CollectionTable(name = "request_tag")
		Set<Integer> tags = new HashSet<>();

		@OneToMany(mappedBy = "profile", cascade = CascadeType.ALL)
		List<Remark> remarks = new ArrayList<>();

		public void setScore(int score) {
			this.score = score;
		}

	}

	@Embeddable
	static class Address {

		int zip;

	}

	@Entity(name = "request_remark")
	static class Remark {

		@Id
		@GeneratedValue
		Integer id;

		int stars;

		@ManyToOne
		Profile profile;

	}

}
