import { describe, expect, it } from 'vitest'
import { createHandshakeLimiter } from './admission.ts'
import { DEFAULT_HUB_LIMITS } from './policy.ts'

const admission = (known: readonly string[] = []) =>
  createHandshakeLimiter({ ...DEFAULT_HUB_LIMITS, isKnownAddress: (key) => known.includes(key) })

describe('slots for unauthenticated sockets', () => {
  it('an unknown address may open eight unauthenticated sockets, and releasing one twice frees only one', () => {
    const slots = admission()
    const held = Array.from({ length: 8 }, () => slots.enter('10.0.0.1'))
    expect(held.every((slot) => slot !== null)).toBe(true)
    expect(slots.enter('10.0.0.1')).toBeNull()
    expect(slots.enter('10.0.0.2')).not.toBeNull()
    held[0]?.leave()
    held[0]?.leave()
    expect(slots.enter('10.0.0.1')).not.toBeNull()
    expect(slots.enter('10.0.0.1')).toBeNull()
  })

  it('half of the unauthenticated socket limit is reserved for addresses of known or connected hosts', () => {
    const slots = admission(['10.9.9.9'])
    for (let at = 0; at < 512; at += 1) expect(slots.enter(`10.0.${String(at >> 3)}.1`)).not.toBeNull()
    expect(slots.enter('10.1.0.1')).toBeNull()
    expect(slots.enter('10.9.9.9')).not.toBeNull()
    slots.noteSession('10.1.0.1', 1)
    expect(slots.enter('10.1.0.1')).not.toBeNull()
    slots.noteSession('10.1.0.1', -1)
    expect(slots.enter('10.1.0.1')).toBeNull()
  })
})

describe('signature check budget under 100,000 attempts in 100 seconds', () => {
  const tries = (addresses: number): number => {
    const budget = admission()
    let allowed = 0
    for (let at = 0; at < 100_000; at += 1)
      allowed += Number(budget.spendSignature(`10.0.0.${String(at % addresses)}`, at))
    return allowed
  }

  it('handshake signature checks are limited to 20 per second per address and 300 per second in total', () => {
    expect(tries(1)).toBeLessThanOrEqual(40 + 20 * 100)
    expect(tries(1)).toBeGreaterThan(1_900)
    expect(tries(1_000)).toBeLessThanOrEqual(300 + 300 * 100)
  })

  it('the total limit on signature checks holds when there are more addresses than can be tracked', () => {
    const budget = admission()
    let allowed = 0
    for (let at = 0; at < 50_000; at += 1) allowed += Number(budget.spendSignature(String(at), at / 50))
    expect(allowed).toBeLessThanOrEqual(300 + 300)
  })
})

it("hosts behind one address reconnect at the total rate, but one that keeps reconnecting doesn't", () => {
  const admitted = (nodeIdAt: (at: number) => string): number => {
    const limiter = admission()
    return Array.from({ length: 1_000 }, (_, at) => at).filter((at) => {
      if (!limiter.spendSignature('10.0.0.1', at * 4)) return false
      limiter.refundSignature('10.0.0.1', nodeIdAt(at))
      return true
    }).length
  }
  expect([admitted(String), admitted(() => 'one')]).toEqual([1_000, 120])
})
