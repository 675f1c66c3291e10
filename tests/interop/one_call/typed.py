# SPDX-License-Identifier: Apache-2.0
"""Is checked by mypy --strict, which fails unless each line with "type: ignore" has an error. It is never run."""
from creto import AsyncClient, Client, Error, Key, Operation, Rejected, TypedOperation, enrolment, key_change
from creto.sealed import Identity


def right_programs_pass(client: Client, key: Key) -> int:
    operations: list[TypedOperation] = [{"op": "check", "key": "a", "version": 7}]
    operations.append({"op": "put", "key": b"a", "value": {"hex": "00"}})
    operations.append(key_change(Key(), account=key.account, genesis_id=client.genesis_id()))
    client.write(key, [{"op": "register"}, Identity().publication(key.account)])
    client.sign(key, operations)
    try:
        return client.write(key, operations, once="order/17")["commit_index"]
    except Rejected as error:
        return (error.operation or 0) if error.result == "overdraft" else 0
    except Error:
        return 0


def programs_of_version_0_5_pass(client: Client, key: Key) -> None:
    payment = [{"op": "transfer", "to": key.account, "amount": 1050}]
    enrol: Operation = enrolment(Key(), organisation=key.account, genesis_id=client.genesis_id())
    mixed = [{"op": "register"}, Identity().publication(key.account), enrol]
    for operations in payment, mixed:
        print(client.submit(client.sign(key, operations))["result"] == "a-later-label", enrol["proof"])


async def mistakes_fail(client: Client, async_client: AsyncClient, key: Key, error: Rejected) -> None:
    client.write(key, [{"op": "pay", "to": "shop", "amount": 5}])  # type: ignore
    client.write(key, [{"op": "transfer", "to": "shop"}])  # type: ignore
    client.write(key, [{"op": "transfer", "to": "shop", "amount": "5"}])  # type: ignore
    client.write(key, [{"op": "give", "key": "a", "account": "shop", "to": ""}])  # type: ignore
    await async_client.write(key, [{"op": "put", "key": "a"}])  # type: ignore
    client.transfer(key, "shop", 10.5)  # type: ignore[arg-type]
    print(client.put(key, "a", "b")["status"] == "final")  # type: ignore[comparison-overlap]
    print(error.result == "overdrawn")  # type: ignore[comparison-overlap]
