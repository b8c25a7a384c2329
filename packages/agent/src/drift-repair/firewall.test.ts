import { mkdirSync, writeFileSync } from 'node:fs'
import { type RulesetDigests, rulesetDigests, DROVER_LAYOUT, EXAMPLE_RULESET } from '@drover/protocol'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { flushNftRuleset } from '@drover/test/kit/fake-host/fake-host.ts'
import { afterEach, expect, test } from 'vitest'
import { type FirewallState, EMPTY_FIREWALL_STATE } from '../core/firewall/state.ts'
import { firewallDriftRepair, detectFirewallDrift } from './firewall.ts'
import { watchDrift } from './watch-drift.ts'

const roots: string[] = []
afterEach(() => roots.splice(0).forEach(removeFakeHostDir))
const RULES = EXAMPLE_RULESET
const committed = rulesetDigests(RULES)
const other: RulesetDigests = { rules: 'a'.repeat(64), members: 'b'.repeat(64) }
const loaded = (digests: RulesetDigests) => ({ digests, ruleset: null })
const state = (more: Partial<FirewallState>): FirewallState => ({ ...EMPTY_FIREWALL_STATE, ...more })

test.each([
  [null, state({ active: loaded(committed) }), committed],
  ['gone', EMPTY_FIREWALL_STATE, committed],
  ['differs', state({ active: loaded(other) }), committed],
  ['differs', state({ active: loaded({ ...committed, members: other.members }) }), committed],
  [null, EMPTY_FIREWALL_STATE, null],
  [null, state({ staged: loaded(other) }), null],
  [null, state({ active: loaded(other), staged: loaded(committed) }), committed],
  [null, state({ staged: loaded(committed) }), committed],
  ['expired', state({ active: loaded(committed), expired: true }), committed],
  ['expired', state({ expired: true }), null],
  [null, state({ active: loaded(other) }), null],
])('detectFirewallDrift returns %s for firewall state %j', (expected, now, committedDigests) => {
  expect(detectFirewallDrift(now, committedDigests)).toBe(expected)
})

test('flushed firewall rules are restored and the repair is counted, unless the VETO file exists', async () => {
  const root = createFakeHostDir()
  roots.push(root)
  const host = fakeHostAt(root)
  await host.firewall.commit(RULES)
  const lines: string[] = []
  const { read, stop } = watchDrift(firewallDriftRepair)({
    host,
    isAtRest: () => false,
    monitor: () => () => undefined,
    log: (line) => lines.push(line),
  })
  const inForce = { active: rulesetDigests(RULES), staged: null, backend: 'nftables', unread: null }
  expect(await read()).toMatchObject({ ...inForce, repairs: 0 })
  flushNftRuleset(root)
  expect(await read()).toMatchObject({ ...inForce, repairs: 1 })
  expect(lines).toEqual(['restored the firewall rules: their table was gone'])
  mkdirSync(`${root}/etc/drover`, { recursive: true })
  writeFileSync(`${root}${DROVER_LAYOUT.veto}`, '')
  flushNftRuleset(root)
  expect(await read()).toMatchObject({ active: null, repairs: 1 })
  stop()
})
