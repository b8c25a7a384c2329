import { existsSync } from 'node:fs'
import { DROVER, STEPS, type StepKind } from '@drover/protocol'
import {
  type ChangeName,
  foreignK3s,
  K3S_TRACES,
  moduleOf,
  RELEASE_BASE,
  type StepContext,
  wrapChanges,
} from '@drover/agent'
import { describe, expect, it } from 'vitest'
import { ledgerOf } from '../../kit/fake-host/fake-host.ts'
import { carryOut, pictureOf } from './carry-out.ts'
import { createModels } from './models.ts'
import { CASES, hostOf, kindOf, orderOf, SECRETS, type StepCase } from './step-case.ts'

const fresh = createModels()

const contextOf = (kind: StepCase): StepContext<StepKind> => {
  const order = orderOf(kind)
  const settings = { releaseBase: RELEASE_BASE, coordinators: ['https://10.0.0.1:8443'], pin: 'cGlu' }
  const signal = new AbortController().signal
  return {
    order,
    params: order.params,
    secrets: SECRETS,
    settings,
    say: () => undefined,
    signal,
    elapsed: () => 0,
  }
}

/** Returns the traces of an unmanaged k3s that the inventory would report for the host now. */
const foreignOn = (root: string): readonly string[] => {
  const there = (path: string): boolean => existsSync(`${root}${path}`)
  return foreignK3s(new Set(K3S_TRACES.filter(there)), [DROVER.installed, DROVER.claim].some(there))
}

/**
 * Runs a step and makes its `at`-th change fail, before or after the change takes effect. Also returns the
 * number of changes attempted.
 */
const failing = async (
  root: string,
  kind: StepCase,
  fault: { at: number; after: boolean; look?: () => void },
) => {
  const { look = () => undefined } = fault
  const changes: ChangeName[] = []
  let undoing = false
  const host = wrapChanges(hostOf(root), async (name, _what, go) => {
    look()
    if (undoing) return go()
    changes.push(name)
    if (changes.length !== fault.at) return go()
    if (fault.after) await go()
    throw new Error(`change ${String(fault.at)} (${name}) was made to fail`)
  })
  const hook = (when: 'before' | 'after', record: { type: string }): void => {
    if (when === 'after' && record.type === 'UNDOING') undoing = true
  }
  return { end: await carryOut({ root, order: orderOf(kind), host, hook }), changes: changes.length }
}

/**
 * Returns the host's state after the undo. For a step without undo, returns the result of running it again.
 */
const afterFailure = async (root: string, kind: StepCase): Promise<unknown> =>
  typeof moduleOf(kindOf(kind)).undo === 'function'
    ? pictureOf(root)
    : (await carryOut({ root, order: orderOf(kind, 1) })).type

describe.each(CASES)('step %s', (kind) => {
  it('its check reports it satisfied after it has run', async () => {
    const root = await fresh(kind)
    const end = await carryOut({ root, order: orderOf(kind) })
    expect(end).toMatchObject({ type: 'DONE', recovered: false })
    expect(STEPS[kindOf(kind)].result.safeParse('result' in end ? end.result : null).success).toBe(true)
    const check = await moduleOf(kindOf(kind)).check(hostOf(root), contextOf(kind))
    expect(check.is).toBe(kind.endsWith('.read') || kind === 'node.drain' ? 'needed' : 'satisfied')
  })

  it('is idempotent', async () => {
    const root = await fresh(kind)
    await carryOut({ root, order: orderOf(kind) })
    const once = { picture: pictureOf(root, true), ledger: ledgerOf(root) }
    const again = await carryOut({ root, order: orderOf(kind, 1) })
    expect(again).toMatchObject({ type: 'DONE' })
    expect({ picture: pictureOf(root, true), ledger: ledgerOf(root) }).toEqual(once)
  })

  // k3s is legitimately unmanaged before adoption and after release.
  it.skipIf(kind === 'k3s.adopt' || kind === 'k3s.release')(
    'never makes k3s look unmanaged between two changes or during undo',
    { timeout: 120_000 },
    async () => {
      const counted = await failing(await fresh(kind), kind, { at: 0, after: false })
      for (let at = 1; at <= counted.changes + 1; at += 1) {
        const root = await fresh(kind)
        const looks: (readonly string[])[] = []
        await failing(root, kind, { at, after: true, look: () => void looks.push(foreignOn(root)) })
        expect({ at, foreign: [...looks.flat(), ...foreignOn(root)] }).toEqual({ at, foreign: [] })
      }
    },
  )

  it('leaves the host unchanged when any of its changes fails', { timeout: 120_000 }, async () => {
    const counted = await failing(await fresh(kind), kind, { at: 0, after: false })
    expect(counted.end.type).toBe('DONE')
    for (const after of [false, true]) {
      for (let at = 1; at <= counted.changes; at += 1) {
        const root = await fresh(kind)
        const wanted = typeof moduleOf(kindOf(kind)).undo === 'function' ? pictureOf(root) : 'DONE'
        const { end } = await failing(root, kind, { at, after })
        if (end.type === 'DONE') continue // The step tolerates this failure, for example in a cleanup.
        expect({ at, after, end: end.type, left: await afterFailure(root, kind) }).toEqual({
          at,
          after,
          end: 'FAILED',
          left: wanted,
        })
      }
    }
  })
})
