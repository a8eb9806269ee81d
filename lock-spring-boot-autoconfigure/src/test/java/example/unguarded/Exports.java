package example.unguarded;

public class Exports {

	public String file() {
		return FileNames.next();
	}

}
