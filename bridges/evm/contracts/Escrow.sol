// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuard} from "@openzeppelin/contracts/utils/ReentrancyGuard.sol";
import {Inbox} from "./Inbox.sol";

/// An example: it holds a buyer's tokens until a decision in Creto releases or refunds them. It has no timeout,
/// because a refund by time and a release in Creto could both be acted on. See bridges/evm/escrow.md.
contract Escrow is ReentrancyGuard {
    using SafeERC20 for IERC20;

    bytes1 private constant RELEASE = 0x01;
    bytes1 private constant REFUND = 0x02;

    struct Deal {
        address buyer;
        address seller;
        uint256 amount;
    }

    IERC20 public immutable token;
    Inbox public immutable inbox;
    /// The id of the contract in Creto whose messages count.
    bytes32 public immutable sender;
    /// What a forging quorum can move in a day, before a third of the attestors stop the inbox.
    uint256 public immutable dailyLimit;

    mapping(bytes32 id => Deal) public deals;
    /// With what is booked for that day.
    mapping(uint256 day => uint256) public paidOn;
    mapping(bytes32 id => uint256 day) public bookedFor;
    mapping(bytes32 id => mapping(address party => address)) public redirected;
    uint256 private lastBookedDay;
    uint256 private count;

    event Deposited(bytes32 indexed deal, bytes32 indexed judge, address buyer, address seller, uint256 amount);
    event Settled(bytes32 indexed deal, address receiver, uint256 amount);
    event Booked(bytes32 indexed deal, uint256 day);
    event Redirected(bytes32 indexed deal, address party, address receiver);

    error InvalidDeal();
    error TokenDeliveredLess();
    error NoSuchDeal();
    error UnknownDecision();
    error OverDailyLimit();
    error BookedForLater();
    error TokenRefused();
    error NotAParty();
    error InvalidReceiver();

    constructor(IERC20 token_, Inbox inbox_, bytes32 sender_, uint256 dailyLimit_) {
        (token, inbox, sender, dailyLimit) = (token_, inbox_, sender_, dailyLimit_);
    }

    /// `judge` is the account or group in Creto that decides. An amount above the limit could never leave.
    function deposit(address seller, uint256 amount, bytes32 judge) external nonReentrant returns (bytes32 id) {
        require(amount > 0 && amount <= dailyLimit && canReceive(seller) && judge != 0, InvalidDeal());
        id = keccak256(abi.encode(block.chainid, this, count++, msg.sender, seller, amount, judge));
        deals[id] = Deal(msg.sender, seller, amount);
        uint256 held = token.balanceOf(address(this));
        token.safeTransferFrom(msg.sender, address(this), amount);
        require(token.balanceOf(address(this)) >= held + amount, TokenDeliveredLess());
        emit Deposited(id, judge, msg.sender, seller, amount);
    }

    /// Anybody may bring the message. Its id is the deal, so the inbox takes one decision for each.
    function settle(bytes32 id, bytes calldata decision, bytes calldata signatures) external nonReentrant {
        Deal memory deal = deals[id];
        require(deal.amount > 0, NoSuchDeal());
        require(decision.length == 1 && (decision[0] == RELEASE || decision[0] == REFUND), UnknownDecision());
        inbox.consume(sender, id, decision, signatures);

        uint256 day = block.timestamp / 1 days;
        require(bookedFor[id] <= day, BookedForLater()); // or the same tokens could book day after day
        if (bookedFor[id] != day) paidOn[day] += deal.amount;
        require(paidOn[day] <= dailyLimit, OverDailyLimit());
        delete deals[id];
        address receiver = decision[0] == RELEASE ? deal.seller : deal.buyer;
        if (redirected[id][receiver] != address(0)) receiver = redirected[id][receiver];
        emit Settled(id, receiver, deal.amount);
        require(token.trySafeTransfer(receiver, deal.amount), TokenRefused());
    }

    /// If only the limit is in the way, the deal gets its room on a later day, so that others cannot starve it.
    /// That does not take the message: a stop of the inbox also stops what is booked.
    function settleOrBook(bytes32 id, bytes calldata decision, bytes calldata signatures) external {
        try this.settle(id, decision, signatures) {}
        catch (bytes memory reason) {
            if (bytes4(reason) != OverDailyLimit.selector) {
                assembly {
                    revert(add(reason, 32), mload(reason))
                }
            }
            book(id);
        }
    }

    /// The buyer or the seller names another address for what this deal pays to it.
    function redirect(bytes32 id, address receiver) external {
        require(deals[id].amount > 0, NoSuchDeal());
        require(msg.sender == deals[id].buyer || msg.sender == deals[id].seller, NotAParty());
        require(canReceive(receiver), InvalidReceiver());
        redirected[id][msg.sender] = receiver;
        emit Redirected(id, msg.sender, receiver);
    }

    function book(bytes32 id) private {
        uint256 day = block.timestamp / 1 days + 1;
        if (day < lastBookedDay) day = lastBookedDay;
        if (paidOn[day] + deals[id].amount > dailyLimit) day++;
        paidOn[day] += deals[id].amount;
        (bookedFor[id], lastBookedDay) = (day, day);
        emit Booked(id, day);
    }

    function canReceive(address receiver) private view returns (bool) {
        return receiver != address(0) && receiver != address(this) && receiver != address(token);
    }
}
