package example;

import org.lockspring.CurrentLock;
import org.lockspring.annotation.DistributedLock;
import org.springframework.stereotype.Service;

@Service
class Orders {

	@DistributedLock("order:#{#id}")
	public String ship(long id) {
		return "shipped with lock " + CurrentLock.lease("order:" + id).key();
	}

}
