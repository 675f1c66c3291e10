// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.28;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuard} from "@openzeppelin/contracts/utils/ReentrancyGuard.sol";
import {Inbox} from "./Inbox.sol";

/// An example: it holds a buyer's tokens until a decision in Creto releases or refunds them. It has no timeout,
/// because a refund by time and a release in Creto could both be acted on. See docs/guides/evm-escrow.md.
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
    mapping(uint256 day => uint256) public paidOn;
    uint256 private count;

    event Deposited(bytes32 indexed deal, bytes32 indexed judge, address buyer, address seller, uint256 amount);
    event Settled(bytes32 indexed deal, address receiver, uint256 amount);

    error InvalidDeal();
    error TokenDeliveredLess();
    error NoSuchDeal();
    error UnknownDecision();
    error OverDailyLimit();

    constructor(IERC20 token_, Inbox inbox_, bytes32 sender_, uint256 dailyLimit_) {
        (token, inbox, sender, dailyLimit) = (token_, inbox_, sender_, dailyLimit_);
    }

    /// `judge` is the account or group in Creto that decides. An amount above the limit could never leave.
    function deposit(address seller, uint256 amount, bytes32 judge) external nonReentrant returns (bytes32 id) {
        require(amount > 0 && amount <= dailyLimit && seller != address(0) && judge != 0, InvalidDeal());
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
        paidOn[day] += deal.amount;
        require(paidOn[day] <= dailyLimit, OverDailyLimit());
        delete deals[id];
        address receiver = decision[0] == RELEASE ? deal.seller : deal.buyer;
        emit Settled(id, receiver, deal.amount);
        token.safeTransfer(receiver, deal.amount);
    }
}
