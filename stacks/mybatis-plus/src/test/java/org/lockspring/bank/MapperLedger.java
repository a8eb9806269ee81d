package org.lockspring.bank;

class MapperLedger implements Ledger {

	private final AccountMapper accounts;

	MapperLedger(AccountMapper accounts) {
		this.accounts = accounts;
	}

	@Override
	public long balance(int account) {
		return this.accounts.selectById(account).balance;
	}

	@Override
	public void setBalance(int account, long balance) {
		AccountMapper.Row row = new AccountMapper.Row();
		row.id = account;
		row.balance = balance;
		this.accounts.updateById(row);
	}

	@Override
	public void book(String name, int payer, int payee, long amount) {
		this.accounts.book(name, payer, payee, amount);
	}

	@Override
	public long queryNumber(String sql) {
		return this.accounts.queryNumber(sql);
	}

}
