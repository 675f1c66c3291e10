// SPDX-License-Identifier: Apache-2.0
// Written by `make golden`, from docs/openapi.json. Do not edit.
// docs/internals/routes.md explains the notation.

// biome-ignore format: generated
export const ROUTES: Record<string, [kind: string, shape: string, names: string, own: string]> = {
  "/v1/transactions": ["outcomes", "Outcomes", "", ""],
  "/v1/transactions/outcomes": ["outcomes", "Outcomes", "", ""],
  "/v1/transactions/query": ["compared", "", "", ""],
  "/v1/transactions/{id}": ["compared", "FoundOutcome", "id", ""],
  "/v1/transactions/{id}/contents": ["compared", "Contents", "id", ""],
  "/v1/transactions/{id}/receipt": ["receipt", "", "", ""],
  "/v1/accounts/{id}": ["compared", "Account", "id", ""],
  "/v1/transactions/latest": ["compared", "LatestTransactions", "", ""],
  "/v1/ids/{digits}": ["compared", "Ids", "", ""],
  "/v1/accounts/{id}/transactions": ["compared", "AccountTransactions", "", ""],
  "/v1/accounts/{id}/statement": ["compared", "Statement", "account", ""],
  "/v1/state": ["compared", "Records", "", ""],
  "/v1/state/{key}": ["compared", "Record", "key", ""],
  "/v1/proofs": ["single", "Proofs", "", ""],
  "/v1/proofs/{key}": ["single", "Proof", "", ""],
  "/v1/accounts/{id}/receipt": ["receipt", "", "", ""],
  "/v1/contracts/{id}/receipt": ["receipt", "", "", ""],
  "/v1/receipts/{key}": ["receipt", "", "", ""],
  "/v1/history/{key}": ["compared", "History", "key", ""],
  "/v1/commits": ["compared", "Commits", "", ""],
  "/v1/events": ["compared", "Events", "", ""],
  "/v1/committees": ["single", "Committees", "", ""],
  "/v1/cosigners": ["single", "Cosigners", "", ""],
  "/v1/tlog/state": ["single", "", "", ""],
  "/v1/tlog/proof": ["single", "Inclusion", "", ""],
  "/tlog/checkpoint": ["local", "", "", ""],
  "/tlog/tile/{tile}": ["local", "", "", ""],
  "/v1/validators": ["compared", "Validators", "", ""],
  "/v1/offences": ["compared", "Offences", "", ""],
  "/v1/protocol": ["compared", "Protocol", "", "known"],
  "/v1/epochs/{epoch}": ["single", "Certificate", "", ""],
  "/v1/service/{epoch}": ["compared", "Service", "", ""],
  "/v1/rewards/{epoch}": ["compared", "Rewards", "", ""],
  "/v1/settings": ["compared", "Settings", "", ""],
  "/v1/proposals": ["compared", "Proposals", "", ""],
  "/v1/proposals/{id}": ["compared", "Proposal", "id", ""],
  "/v1/trials": ["compared", "Trial", "", "commit_index"],
  "/v1/contracts": ["compared", "Contracts", "", "commit_index"],
  "/v1/contracts/{id}": ["compared", "Contract", "id", "commit_index"],
  "/v1/contracts/{id}/query/{function}": ["compared", "Query", "", "commit_index"],
  "/v1/code/{id}": ["module", "", "", ""],
  "/v1/organisations/{id}": ["compared", "Organisation", "", "commit_index"],
  "/v1/seals": ["compared", "Seals", "", ""],
  "/v1/prefixes/{key}": ["compared", "Prefix", "", ""],
  "/v1/status": ["local", "Status", "", ""],
  "/v1/node/status": ["local", "NodeStatus", "", ""],
  "/v1/node/may-stop": ["local", "MayStop", "", ""],
  "/v1/node/dag": ["local", "Dag", "", ""],
  "/metrics": ["local", "", "", ""],
  "/startupz": ["local", "Health", "", ""],
  "/livez": ["local", "Health", "", ""],
  "/readyz": ["local", "Health", "", ""],
  "/": ["local", "", "", ""],
  "/page/{file}": ["local", "", "", ""],
};

// biome-ignore format: generated
export const SHAPES: Record<string, string[]> = {
  "Operation": [
    "op:text key?bytes value?bytes to?hash amount?number",
    "op=transfer => to:any amount:any",
    "op=put => key:any value:any",
    "op=delete => key:any",
    "op=start => contract:hash code:hash",
  ],
  "Trap": [
    "reason:text text:text code:hash function?count name?bytes",
  ],
  "Step": [
    "operation:count actions?[Operation] fuel_used:count output?bytes message?bytes trap?Trap",
    "output => actions:any",
    "actions => output:any",
  ],
  "Outcome": [
    "id?hash state:text result?text outcome?text commit_index?count position?count",
    "timestamp_ms?integer operations?[text] first_commit?count detail?text published?flag",
    "trace?[Step]|text",
    "state=final => result:any commit_index:any position:any",
    "state=rejected => result:any",
    "state=rejected position => commit_index:any",
    "state=rejected commit_index => position:any",
    "state=expired => result:any",
  ],
  "Outcomes": [
    "results:[Outcome]",
  ],
  "FoundOutcome": [
    "id:any id?hash state:text result?text outcome?text commit_index?count position?count",
    "timestamp_ms?integer operations?[text] first_commit?count detail?text published?flag",
    "trace?[Step]|text",
    "state=final => result:any commit_index:any position:any",
    "state=rejected => result:any commit_index:any",
    "state=rejected position => commit_index:any",
    "state=rejected commit_index => position:any",
    "state=expired => result:any",
    "state=received => outcome:any",
  ],
  "Signature": [
    "algorithm:text hex:hex",
  ],
  "Transaction": [
    "chain:hex account:hash client_id:hex valid_until_commit:number mode?text",
    "operations:[Operation] signature?Signature",
  ],
  "Movement": [
    "kind:text account:hash amount:integer",
  ],
  "Contents": [
    "id:hash state:text result:text outcome?text commit_index:count position:count",
    "timestamp_ms?integer operations?[text] account:hash transaction:Transaction",
    "proposal?flag movements?[Movement] unconfirmed?flag binary?hex trace?[Step]|text",
  ],
  "Change": [
    "from_epoch:count by_guardian:flag algorithm?text key?hex recovery?hash",
    "recovery_from_ms?count",
    "key => algorithm:any",
    "algorithm => key:any",
  ],
  "Member": [
    "account:hash weight:count is_group:flag",
  ],
  "Account": [
    "id:hash algorithm?text key?hex balance:count registered_at?count organisation?hash",
    "recovery?hash locked?flag change?Change may_leave_from_ms?count threshold?count",
    "proposal_ttl_ms?count proposal_ttl_max?count members?[Member] contract?flag",
    "key => registered_at:any threshold?any algorithm:any",
    "contract => registered_at:any threshold?any",
    "proposal_ttl_max => registered_at:any threshold?any",
    "algorithm => key:any",
    "threshold => members:any",
    "members key => threshold:any",
    "members contract => threshold:any",
    "members proposal_ttl_max => threshold:any",
  ],
  "TransactionEvent": [
    "commit_index?count position?count timestamp_ms?integer account?hash result?text",
    "operations?[Operation] movements?[Movement] unconfirmed?flag results?hex binary?hex",
    "trace?hex",
    "position => commit_index:any timestamp_ms:any id:hash account:any result:any",
    "position => operations:any",
    "result => commit_index:any position:any timestamp_ms:any id:hash account:any",
    "result => operations:any",
  ],
  "Gap": [
    "first_commit:count last_commit:count cursor:text",
  ],
  "LatestTransactions": [
    "transactions:[TransactionEvent] next?text gap?Gap first_commit?count",
  ],
  "Ids": [
    "transactions:[hash] accounts:[hash] first_commit?count",
  ],
  "Terms": [
    "client_id:hex valid_until_commit:number fuel?[count]",
  ],
  "AccountTransaction": [
    "state:text commit_index:count position:count timestamp_ms?integer id:hash account?hash",
    "result:text operations?[Operation] movements?[Movement] unconfirmed?flag terms?Terms",
    "account => operations:any",
    "operations => account:any",
  ],
  "AccountTransactions": [
    "transactions:[AccountTransaction] next?text gap?Gap first_commit?count",
  ],
  "Posting": [
    "commit_index:count position?count timestamp_ms:count transaction?hash kind:text",
    "party?hash reference?bytes amount:integer balance:integer",
  ],
  "Statement": [
    "account:hash from_commit:count to_commit:count opening:count closing:count open?flag",
    "rows:[Posting] next?text",
  ],
  "ListedRecord": [
    "key:bytes value_sha256?hash writer?hash version?count timestamp_ms?integer pruned?flag",
    "owner => value?bytes owner?hash version:any",
  ],
  "Records": [
    "commit_index?count records:[ListedRecord] known?flag next?text first_commit?count",
  ],
  "Record": [
    "key:bytes value:bytes writer?hash version?count timestamp_ms?integer at?count",
    "timestamp_ms => owner:hash version:any",
  ],
  "KeyProof": [
    "witnesses?hex key:bytes entry:hex|null proof:hex",
  ],
  "Proofs": [
    "genesis_id:hash commit_index:count effects_digest:hash summary:hex proofs:[KeyProof]",
  ],
  "Proof": [
    "genesis_id:hash commit_index:count effects_digest:hash key?bytes entry:hex|null",
    "proof:hex summary:hex",
  ],
  "Version": [
    "version:count value_sha256?hash value?bytes owner?hash writer?hash transaction?hash",
    "timestamp_ms?integer deleted?flag given?flag",
    "value_sha256 => owner:any",
    "value => owner:any",
    "given => owner:any",
    "!value_sha256 !deleted !given => value:any",
  ],
  "History": [
    "key:bytes versions:[Version] next?text gap?Gap first_commit?count",
  ],
  "Leader": [
    "validator:count round:count digest:hash",
  ],
  "Commit": [
    "index:count effects_digest?hash state_root?hash leader_round?count timestamp_ms:integer",
    "transactions?count leaders?[Leader] movements?[Movement] unconfirmed?flag",
    "transaction_list?[TransactionEvent]",
    "effects_digest => digest:hash transactions:any",
    "transactions => digest:hash effects_digest:any",
  ],
  "Commits": [
    "commits:[Commit] first_commit?count next_position?count",
  ],
  "CommitEvent": [
    "commit_index:count timestamp_ms:integer digest:hash movements?[Movement]",
    "unconfirmed?flag transactions:count",
  ],
  "EpochEvent": [
    "commit_index:count timestamp_ms:integer epoch:count",
  ],
  "Event": [
    "id:text event:text data:object",
    "event=transaction => data?TransactionEvent",
    "event=commit => data?CommitEvent",
    "event=epoch => data?EpochEvent",
  ],
  "Events": [
    "events?[Event] next:text more?flag era:count",
    "more => events:any",
  ],
  "Committees": [
    "changes:[count] through:count",
  ],
  "Cosigner": [
    "seat:count era:count key:hex consensus_key:hex signature:hex",
  ],
  "Cosigners": [
    "cosigners:[Cosigner] next?count",
  ],
  "Inclusion": [
    "leaf:hex path:[hash]",
  ],
  "Unbonding": [
    "amount:count withdraw_from_ms?count withdraw_epoch:count",
  ],
  "Commission": [
    "account:hash share_bps:count pending:count",
  ],
  "Validator": [
    "seat:count name:text address:text validator:hash stake:count next_stake:count",
    "signer?hash next_signer?hash owner?hash next_owner?hash next_is_final?flag state?text",
    "ready?flag replaced?flag reputation?number jailed_for?text unjail_epoch?count",
    "unjail_from_ms?count expelled?flag granted?count bonded?count leaving?count",
    "unbonding?count unbondings?[Unbonding] pending?count slashed?count commission?Commission",
    "state => owner:any reputation:any",
    "reputation => state:any",
    "bonded => leaving:any unbonding:any unbondings:any pending:any slashed:any",
    "unbondings => bonded:any",
    "next_signer => next_owner:any",
    "next_owner => next_signer:any",
    "jailed_for => unjail_epoch:any",
  ],
  "Supply": [
    "genesis:count minted:count liquid:count bonded:count unbonding:count pending:count",
    "pool:count burned:count",
  ],
  "Validators": [
    "epoch:count validators:[Validator] operator?hash replace_ms?count supply?Supply",
  ],
  "Offence": [
    "validator:text validator_index:count conflict:text account:hash epoch:integer",
    "round:integer vertices:[hash] commit_index:count timestamp_ms?integer reporter:hash",
    "charged?count",
  ],
  "Offences": [
    "offences:[Offence]",
  ],
  "NextProtocol": [
    "protocol:count stake:count quorum:count validators:[text] decided?flag",
  ],
  "Protocol": [
    "epoch:count protocol:count known:count draft?count next:NextProtocol",
  ],
  "Seat": [
    "seat:count name:text stake:count address?text consensus_key?hex transport_key?hex",
    "consensus_algorithm?text transport_algorithm?text",
  ],
  "Vote": [
    "seat:count consensus_key?hex signature:hex",
  ],
  "Certificate": [
    "epoch:count origin:hash genesis_id:hash commit_index:count commit_digest:hash",
    "effects_digest:hash validators_hash:hash validators:[Seat] protocol?count settings?hash",
    "summary?hex votes:[Vote]",
  ],
  "Score": [
    "seat:count name:text validator:hash stake:count score:number rounds_seen:count",
    "uptime_bps:count reputation:number",
  ],
  "Service": [
    "epoch:count commits:count rounds:count windows:count validators:[Score]",
  ],
  "Reward": [
    "seat:count name:text validator:hash eligible:flag for_reputation:count for_stake:count",
    "bonus:count reward:count",
  ],
  "Rewards": [
    "epoch:count pool:count paid:count treasury:count carried:count validators:[Reward]",
  ],
  "NextSettings": [
    "epoch:count decider:hash|null registrar:hash|null settings:counts hash:hash",
  ],
  "Takeover": [
    "epoch:count from_ms?count decider:hash|null registrar:hash|null",
  ],
  "Settings": [
    "epoch:count decider:hash|null registrar:hash|null settings:counts hash:hash",
    "next:NextSettings takeover:Takeover|null",
  ],
  "Approval": [
    "account:hash commit_index:count timestamp_ms?integer",
  ],
  "Proposal": [
    "mode => id:hash group:any proposer:any operations:any approvals:any",
    "mode => valid_until_commit:any weight?any threshold?any last_result:any",
    "approvals => id:hash group:any proposer:any mode:any operations:any",
    "approvals => valid_until_commit:any weight?any threshold?any last_result:any",
    "group?hash proposer?hash mode?text operations?[Operation] transaction?text",
    "approvals?[Approval] valid_until_commit?integer expires_ms?count state:text weight?count",
    "threshold?count last_result?text|null commit_index?count position?count",
    "timestamp_ms?integer",
    "state=open mode => weight:any threshold:any",
    "state=open approvals => weight:any threshold:any",
    "state=executed => commit_index:any position:any",
  ],
  "Proposals": [
    "open?count proposals:[Proposal] next?text",
  ],
  "Quote": [
    "fee:count fuel:[count]",
  ],
  "Trial": [
    "quote?Quote needs_quote?flag commit_index?count trace?[Step]|text logs?[bytes]",
    "result:text operations:[text]",
  ],
  "Upgrade": [
    "from_ms:count until_ms:count code?hash owner?hash notice_ms?count freeze?flag",
    "input_hash:hash",
  ],
  "Contract": [
    "id:hash code_bytes?count owner?hash notice_ms?count frozen?flag balance?count",
    "deployed_at?count upgraded_at?count commit_index:count upgrade?Upgrade",
    "frozen => code:hash code_bytes:any notice_ms:any balance:any deployed_at:any",
    "balance => code:hash code_bytes:any notice_ms:any frozen:any deployed_at:any",
  ],
  "Contracts": [
    "contracts:[Contract] next?text",
  ],
  "Query": [
    "result:text commit_index:count logs?[bytes] fuel_used?count output?bytes message?bytes",
    "trap?Trap",
    "result=ok => fuel_used:any output:any",
  ],
  "Quota": [
    "transactions:count bytes:count accounts:count",
  ],
  "Window": [
    "first_commit:count last_commit:count ends_ms?count",
  ],
  "Organisation": [
    "id:hash quota:Quota used:Quota commit_index:count window:Window",
  ],
  "Seals": [
    "present:[integer]",
  ],
  "Prefix": [
    "prefix?bytes owner:hash",
  ],
  "Cause": [
    "cause:text level:count text:text ended_ms?count",
  ],
  "Degraded": [
    "level:count name:text since_ms:count causes:[Cause] ended:[Cause]",
  ],
  "Status": [
    "chain:text validator:text|null commit_index:count ready:flag degraded_level:count",
    "degraded:Degraded not_ready_because?text",
  ],
  "CommitRange": [
    "first_commit:count last_commit:count",
  ],
  "Breakers": [
    "fetch?text range?text state?text",
  ],
  "Peer": [
    "validator:text state:text silent_ms:count rtt_us:count member:flag leads:flag",
    "breakers?Breakers known_protocol?count",
  ],
  "Sync": [
    "behind:count commits_per_s:count from:[text] forged:count",
  ],
  "Slots": [
    "fast:count certified:count anchored:count skipped:count",
  ],
  "NodeStatus": [
    "chain?text genesis_id:hash validator?text|null validator_index?count|null",
    "validators?count epoch?count round?count next_epoch_rounds?count next_epoch_s?count",
    "tx_ttl_max?count commit_index:count ordered_index?count earlier_commits?[CommitRange]",
    "first_commit?count commit_digest?hash effects_digest?hash checkpoint_index?count",
    "state_root?hash degraded_level?count degraded?Degraded peers?[Peer] peers_up?count",
    "stake_up?count stake_quorum?count mempool_transactions?count syncing?flag sync?Sync",
    "probing?flag halted?flag leaders_absent?count leaders_bad?count slots?Slots",
    "lacks_certificates?flag lacks_cosigner_keys?flag contradicted_by?count wrong_clocks?text",
    "following?flag ready:flag not_ready_because?text advice?text version?text",
    "version => chain:any validator:any validator_index:any validators:any epoch:any",
    "version => round:any ordered_index:any effects_digest:any checkpoint_index:any",
    "version => state_root:any degraded_level:any peers_up:any stake_up:any stake_quorum:any",
    "version => mempool_transactions:any syncing:any probing:any halted:any",
    "version => leaders_absent:any leaders_bad:any contradicted_by:any",
    "chain => validator:any validator_index:any validators:any epoch:any round:any",
    "chain => ordered_index:any effects_digest:any checkpoint_index:any state_root:any",
    "chain => degraded_level:any peers_up:any stake_up:any stake_quorum:any",
    "chain => mempool_transactions:any syncing:any probing:any halted:any leaders_absent:any",
    "chain => leaders_bad:any contradicted_by:any version:any",
  ],
  "MayStop": [
    "may_stop:flag reason:text text:text validator?text stake_remaining?count",
    "stake_quorum?count missing?[text]",
    "missing => validator:any stake_remaining:any stake_quorum:any",
    "stake_quorum => missing:any",
  ],
  "Lane": [
    "name:text last_round?count slots_committed?count slots_skipped?count suspended?text",
    "rounds:text",
  ],
  "Dag": [
    "epoch:count first_round:count transactions?count final_p50_us?count final_p99_us?count",
    "validators:[Lane]",
  ],
  "Health": [
    "status:text because?text degraded?Degraded",
  ],
};

// biome-ignore format: generated
export const CLASSES: Record<string, string> = {
  "unknown-account": "refused",
  "ttl-too-long": "refused",
  "bad-signature": "refused",
  "account-locked": "refused",
  "not-admitted": "refused",
  "known-key": "refused",
  "fee-unpaid": "refused",
  "needs-protocol": "refused",
  "above-quota": "refused",
  "over-quota": "passing",
  "over-fuel": "passing",
  "overloaded": "passing",
  "unavailable": "passing",
  "malformed": "invalid",
  "wrong-chain": "invalid",
  "unauthorized": "denied",
  "forbidden": "denied",
};

// biome-ignore format: generated
export const MEMBERS: Record<string, string> = {
  "timestamp_ms": "prunable",
  "leader_round": "prunable",
  "leaders": "prunable",
  "state_root": "prunable",
  "transaction": "prunable",
  "writer": "prunable",
  "quote": "prunable",
  "needs_quote": "prunable",
  "gap": "unsure",
  "detail": "unsure",
  "ends_ms": "estimated",
  "expires_ms": "estimated",
  "from_ms": "estimated",
  "until_ms": "estimated",
  "may_leave_from_ms": "estimated",
  "recovery_from_ms": "estimated",
  "unjail_from_ms": "estimated",
  "withdraw_from_ms": "estimated",
};

// biome-ignore format: generated
export const ADDITIONS: Record<string, string> = {
  "/v1/transactions?operations": "0.3.0",
  "/v1/transactions/outcomes": "0.4.0",
  "/v1/transactions/latest": "0.3.0",
  "/v1/ids/{digits}": "0.3.0",
  "/v1/accounts/{id}/transactions?details": "0.3.0",
  "/v1/accounts/{id}/transactions?terms": "0.4.0",
  "/v1/accounts/{id}/statement": "0.4.0",
  "/v1/state?writer": "0.4.0",
  "/v1/state?known": "0.4.0",
  "/v1/state?hashes": "0.4.0",
  "/v1/proofs": "0.3.0",
  "/v1/proofs?witnesses": "0.4.0",
  "/v1/accounts/{id}/receipt": "0.3.0",
  "/v1/contracts/{id}/receipt": "0.4.0",
  "/v1/history/{key}?hashes": "0.4.0",
  "/v1/events?writer": "0.4.0",
  "/v1/events?event": "0.3.0",
  "/v1/events?ids": "0.3.0",
  "/v1/committees": "0.3.0",
  "/v1/tlog/state": "0.3.0",
  "/v1/epochs/{epoch}?full": "0.3.0",
  "/v1/trials?quote": "0.4.0",
  "/v1/trials?open": "0.4.0",
  "/v1/trials?max_fee": "0.4.0",
  "/v1/trials?notice": "0.4.0",
  "/v1/contracts": "0.3.0",
  "/v1/contracts/{id}": "0.3.0",
  "/v1/contracts/{id}/query/{function}": "0.3.0",
  "/v1/code/{hash}": "0.3.0",
  "/v1/seals": "0.4.0",
  "/v1/node/may-stop": "0.4.0",
  "/v1/node/dag?edges": "0.3.0",
};
