import { createTokenBucket, type TokenBucket } from '@drover/protocol/wire'
import type { HubLimits } from './policy.ts'

/** Limits unauthenticated sockets and signature checks, per address and in total. */
export type HandshakeLimiter = {
  /**
   * Counts a new unauthenticated socket against the limits, or returns null if a limit is reached. `leave`
   * stops counting it and may be called more than once.
   */
  enter: (address: string) => { leave: () => void } | null
  /** Charges one signature check. Returns false if the per-address or total budget is exceeded. */
  spendSignature: (address: string, now: number) => boolean
  /**
   * Refunds an address's signature check when a host opens its first session since the coordinator started. A
   * fleet behind one NAT gateway or load balancer can then reconnect at the total rate, not the per-address
   * rate.
   */
  refundSignature: (address: string, nodeId: string) => void
  /** Records that an address opened (+1) or closed (-1) a session. */
  noteSession: (address: string, change: 1 | -1) => void
}

/**
 * The maximum number of addresses whose rate of signature checks is tracked. At the limit, addresses with a
 * full token bucket are evicted first, then all others.
 */
const MAX_ADDRESSES = 10_000

/**
 * Creates the limiter for unauthenticated connections. Half of the total socket limit is reserved for
 * addresses with enrolled hosts.
 */
export const createHandshakeLimiter = (policy: HubLimits): HandshakeLimiter => {
  const waiting = new Map<string, number>()
  const sessions = new Map<string, number>()
  const budgets = new Map<string, TokenBucket>()
  const all = createTokenBucket(policy.signatures.all)
  const refunded = new Set<string>()
  let waitingInAll = 0
  let lastSpentAt = 0

  const count = (counts: Map<string, number>, address: string, change: number): void => {
    const next = (counts.get(address) ?? 0) + change
    if (next > 0) counts.set(address, next)
    else counts.delete(address)
  }
  const isKnown = (address: string): boolean => sessions.has(address) || policy.isKnownAddress(address)
  const hasRoom = (address: string): boolean => {
    const { perUnknownAddress, perKnownAddress, all: max } = policy.sockets
    const known = isKnown(address)
    if (waitingInAll >= (known ? max : max / 2)) return false
    return (waiting.get(address) ?? 0) < (known ? perKnownAddress : perUnknownAddress)
  }
  const budgetOf = (address: string, now: number): TokenBucket => {
    const existing = budgets.get(address)
    if (existing !== undefined) return existing
    if (budgets.size >= MAX_ADDRESSES) evictBudgets(budgets, now)
    const fresh = createTokenBucket(policy.signatures.perAddress)
    budgets.set(address, fresh)
    return fresh
  }
  return {
    enter: (address) => {
      if (!hasRoom(address)) return null
      count(waiting, address, 1)
      waitingInAll += 1
      let isHeld = true
      const leave = (): void => {
        if (!isHeld) return
        isHeld = false
        count(waiting, address, -1)
        waitingInAll -= 1
      }
      return { leave }
    },
    spendSignature: (address, now) => {
      lastSpentAt = now
      // An address isn't charged for a check that the total budget refuses.
      return all.wait(now) === 0 && budgetOf(address, now).take(now) && all.take(now)
    },
    refundSignature: (address, nodeId) => {
      if (!refunded.has(nodeId)) budgets.get(address)?.refund(lastSpentAt)
      refunded.add(nodeId)
    },
    noteSession: (address, change) => {
      count(sessions, address, change)
    },
  }
}

const evictBudgets = (budgets: Map<string, TokenBucket>, now: number): void => {
  for (const [address, budget] of budgets) if (budget.isFull(now)) budgets.delete(address)
  if (budgets.size >= MAX_ADDRESSES) budgets.clear()
}
