package org.lockspring.bank;

import com.baomidou.mybatisplus.annotation.IdType;
import com.baomidou.mybatisplus.annotation.TableId;
import com.baomidou.mybatisplus.annotation.TableName;
import com.baomidou.mybatisplus.core.mapper.BaseMapper;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;
import org.apache.ibatis.annotations.Select;

@Mapper
public interface AccountMapper extends BaseMapper<AccountMapper.Row> {

	@Insert("INSERT INTO booking VALUES (#{name}, #{payer}, #{payee}, #{amount})")
	void book(String name, int payer, int payee, long amount);

	@Select("${sql}")
	long queryNumber(String sql);

	/** It has no version, so only the lock protects it. */
	@TableName("account")
	class Row {

		@TableId(type = IdType.INPUT)
		Integer id;

		Long balance;

	}

}
