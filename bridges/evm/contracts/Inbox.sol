// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";
import {IERC5267} from "@openzeppelin/contracts/interfaces/IERC5267.sol";

/// Takes the messages of a Creto network that more than two thirds of its attestors have signed, each once.
/// It calls nobody, holds nothing, and has no owner or upgrade. See docs/spec/attestors.md.
contract Inbox is IERC5267 {
    uint256 public constant SET_DELAY = 24 hours;
    /// Numbers only rise. Without a limit, one forged set could take the last number, and no stop would ever end.
    uint256 private constant SET_STEP_MAX = 100;
    uint256 private constant SIGNATURE_BYTES = 65;

    // OpenZeppelin's EIP712 needs the rules of Cancun, and this contract runs with those of Berlin.
    string private constant NAME = "Creto inbox";
    string private constant VERSION = "1";
    bytes32 private constant DOMAIN =
        keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");
    bytes32 private constant MESSAGE =
        keccak256("Message(bytes32 genesis,uint64 set,bytes32 caller,bytes32 id,address receiver,bytes data)");

    // The first byte of the id of its own messages, whose caller is zero.
    uint256 private constant ANCHOR = 1;
    uint256 private constant NEW_SET = 2;
    uint256 private constant STOP = 3;

    /// One word of storage. The next set is in force from `nextFrom` on; 0: there is none, or it was dropped.
    struct Sets {
        uint64 number;
        uint8 size;
        bool stopped;
        uint64 nextNumber;
        uint8 nextSize;
        uint64 nextFrom;
        uint32 stops;
    }

    struct Anchor {
        uint64 set;
        uint64 epoch;
        bytes32 origin;
    }

    bytes32 public immutable genesis;
    Sets private stored;
    Anchor public lastAnchor;
    mapping(uint64 set => mapping(address => bool)) public isAttestor;
    mapping(bytes32 caller => mapping(bytes32 id => bool)) public isTaken;

    event Taken(bytes32 indexed caller, bytes32 indexed id);
    event Anchored(uint64 indexed epoch, bytes32 origin);
    event SetChosen(uint64 indexed number, address[] attestors, uint256 from);
    event Stopped();

    error IsStopped();
    error TakenBefore();
    error ReservedCaller();
    error MalformedSignatures();
    error SignersDoNotAscend();
    error NotAnAttestor(address signer);
    error TooFewSigners();
    error InvalidSet();
    error NotRising();
    error SkipsTooManySets();

    constructor(bytes32 genesis_, address[] memory attestors) {
        genesis = genesis_;
        stored.number = 1;
        stored.size = addSet(1, attestors);
    }

    /// As of this block.
    function sets() public view returns (Sets memory s) {
        s = stored;
        if (s.nextFrom != 0 && block.timestamp >= s.nextFrom) {
            s = Sets(s.nextNumber, s.nextSize, false, 0, 0, 0, s.stops);
        }
    }

    /// For the receiver of a message. It reverts unless `caller` has sent this data to it under this id.
    /// `signatures` has 65 bytes for each signer, by ascending address.
    function consume(bytes32 caller, bytes32 id, bytes calldata data, bytes calldata signatures) external {
        Sets memory s = sets();
        require(caller != 0, ReservedCaller());
        require(!s.stopped, IsStopped());
        take(caller, id);
        requireQuorum(s, digest(s, caller, id, msg.sender, data), signatures);
    }

    /// The origin of an epoch covers all history before it.
    function anchor(uint64 epoch, bytes32 origin, bytes calldata signatures) external {
        Sets memory s = sets();
        require(!s.stopped, IsStopped());
        require(lastAnchor.set != s.number || epoch > lastAnchor.epoch, NotRising());
        requireQuorum(s, digest(s, 0, ownId(ANCHOR, epoch), address(0), abi.encode(origin)), signatures);
        lastAnchor = Anchor(s.number, epoch, origin);
        emit Anchored(epoch, origin);
    }

    /// The present set signs its successor, also while the inbox is stopped. No set up to a dropped one returns.
    function chooseSet(uint64 number, address[] calldata attestors, bytes calldata signatures) external {
        Sets memory s = sets();
        bytes32 id = ownId(NEW_SET, number);
        uint64 last = s.nextNumber > s.number ? s.nextNumber : s.number;
        require(number > last, NotRising());
        require(number - last <= SET_STEP_MAX, SkipsTooManySets());
        take(0, id);
        requireQuorum(s, digest(s, 0, id, address(0), abi.encode(attestors)), signatures);
        (s.nextNumber, s.nextSize) = (number, addSet(number, attestors));
        s.nextFrom = uint64(block.timestamp + SET_DELAY);
        stored = s;
        emit SetChosen(number, attestors, s.nextFrom);
    }

    /// More than a third of the present set stop all messages, and drop the next set. Only a new set ends that.
    function stop(bytes calldata signatures) external {
        Sets memory s = sets();
        uint256 signers = countSigners(s, digest(s, 0, ownId(STOP, s.stops), address(0), ""), signatures);
        require(3 * signers > s.size, TooFewSigners());
        stored = Sets(s.number, s.size, true, s.nextNumber, 0, 0, s.stops + 1);
        emit Stopped();
    }

    /// ERC-5267. The first value says that the domain has the next four.
    function eip712Domain()
        external
        view
        returns (bytes1, string memory, string memory, uint256, address, bytes32, uint256[] memory)
    {
        return (0x0f, NAME, VERSION, block.chainid, address(this), 0, new uint256[](0));
    }

    function ownId(uint256 kind, uint64 number) private pure returns (bytes32) {
        return bytes32((kind << 248) | number);
    }

    function take(bytes32 caller, bytes32 id) private {
        require(!isTaken[caller][id], TakenBefore());
        isTaken[caller][id] = true;
        emit Taken(caller, id);
    }

    function addSet(uint64 number, address[] memory attestors) private returns (uint8) {
        require(attestors.length >= 4 && attestors.length <= 32, InvalidSet());
        for (uint256 i = 0; i < attestors.length; i++) {
            require(attestors[i] != address(0) && !isAttestor[number][attestors[i]], InvalidSet());
            isAttestor[number][attestors[i]] = true;
        }
        return uint8(attestors.length);
    }

    /// The domain adds the chain id and the address of this inbox.
    function digest(Sets memory s, bytes32 caller, bytes32 id, address receiver, bytes memory data)
        private
        view
        returns (bytes32)
    {
        bytes32 message = keccak256(abi.encode(MESSAGE, genesis, s.number, caller, id, receiver, keccak256(data)));
        bytes32 domain =
            keccak256(abi.encode(DOMAIN, keccak256(bytes(NAME)), keccak256(bytes(VERSION)), block.chainid, this));
        return keccak256(abi.encodePacked(hex"1901", domain, message));
    }

    function requireQuorum(Sets memory s, bytes32 hash, bytes calldata signatures) private view {
        require(3 * countSigners(s, hash, signatures) > 2 * uint256(s.size), TooFewSigners());
    }

    function countSigners(Sets memory s, bytes32 hash, bytes calldata signatures) private view returns (uint256) {
        require(signatures.length % SIGNATURE_BYTES == 0, MalformedSignatures());
        address last;
        for (uint256 i = 0; i < signatures.length; i += SIGNATURE_BYTES) {
            address signer = ECDSA.recoverCalldata(hash, signatures[i:i + SIGNATURE_BYTES]);
            require(isAttestor[s.number][signer], NotAnAttestor(signer));
            require(signer > last, SignersDoNotAscend());
            last = signer;
        }
        return signatures.length / SIGNATURE_BYTES;
    }
}
