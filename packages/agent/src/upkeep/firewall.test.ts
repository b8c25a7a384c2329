import { mkdirSync, writeFileSync } from 'node:fs'
import { type Digests, digestsOf, DROVER, EXAMPLE_RULESET } from '@drover/protocol'
import { dropRoot, hostOf, newRoot } from '@drover/test/contracts/step/step-case.ts'
import { flushRules } from '@drover/test/kit/fake-host/fake-host.ts'
import { afterEach, expect, test } from 'vitest'
import { type FirewallState, NO_TABLE } from '../core/firewall/state.ts'
import { firewall, judge } from './firewall.ts'
import { lookAfter } from './look-after.ts'

const roots: string[] = []
afterEach(() => roots.splice(0).forEach(dropRoot))
const RULES = EXAMPLE_RULESET
const kept = digestsOf(RULES)
const other: Digests = { rules: 'a'.repeat(64), members: 'b'.repeat(64) }
const held = (digests: Digests) => ({ digests, ruleset: null })
const state = (more: Partial<FirewallState>): FirewallState => ({ ...NO_TABLE, ...more })

test.each([
  [null, state({ active: held(kept) }), kept],
  ['gone', NO_TABLE, kept],
  ['differs', state({ active: held(other) }), kept],
  ['differs', state({ active: held({ ...kept, members: other.members }) }), kept],
  [null, NO_TABLE, null],
  [null, state({ staged: held(other) }), null],
  [null, state({ active: held(other), staged: held(kept) }), kept],
  [null, state({ staged: held(kept) }), kept],
  ['expired', state({ active: held(kept), expired: true }), kept],
  ['expired', state({ expired: true }), null],
  [null, state({ active: held(other) }), null],
])('detects drift %s in firewall state %j', (wanted, now, held_) => {
  expect(judge(now, held_)).toBe(wanted)
})

test('restores the committed rules after a flush and reports the repair count, unless vetoed', async () => {
  const root = newRoot()
  roots.push(root)
  const host = hostOf(root)
  await host.firewall.commit(RULES)
  const lines: string[] = []
  const { read, stop } = lookAfter(firewall)({
    host,
    isAtRest: () => false,
    follow: () => () => undefined,
    log: (line) => lines.push(line),
  })
  const inForce = { active: digestsOf(RULES), staged: null, backend: 'nftables', unread: null }
  expect(await read()).toMatchObject({ ...inForce, repairs: 0 })
  flushRules(root)
  expect(await read()).toMatchObject({ ...inForce, repairs: 1 })
  expect(lines).toEqual(['restored the firewall rules: their table was gone'])
  mkdirSync(`${root}/etc/drover`, { recursive: true })
  writeFileSync(`${root}${DROVER.veto}`, '')
  flushRules(root)
  expect(await read()).toMatchObject({ active: null, repairs: 1 })
  stop()
})
