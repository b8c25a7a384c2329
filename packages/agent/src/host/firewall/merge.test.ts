import { readFileSync } from 'node:fs'
import { EXAMPLE_RULESET, type Ruleset } from '@drover/protocol'
import { dropRoot, hostOf, newRoot } from '@drover/test/contracts/step/step-case.ts'
import { passWindow } from '@drover/test/kit/fake-host/fake-host.ts'
import { putUfw, runUfw } from '@drover/test/kit/fake-host/sim-ufw.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { firewall as upkeep } from '../../upkeep/firewall.ts'

const RULES: Ruleset = {
  ...EXAMPLE_RULESET,
  nodes: ['10.0.0.11', '10.0.0.12'],
  servers: ['10.0.0.11'],
  admit: [
    { from: 'anyone', proto: 'tcp', ports: [22] },
    { from: 'nodes', proto: 'tcp', ports: [6443, 10_250] },
  ],
}
const on = { root: '' }
const files = (): string =>
  ['user.rules', 'ufw.conf'].map((name) => readFileSync(`${on.root}/etc/ufw/${name}`, 'utf8')).join('')
const sources = (): readonly string[] => files().match(/(?<=6443,10250 \S+ any )\S+/g) ?? []
const keep = async (): Promise<void> => {
  await hostOf(on.root).firewall.stage({ ruleset: RULES, windowMs: 5_000 })
  await hostOf(on.root).firewall.commit(RULES)
}
/** Runs one drift repair pass and returns the fault that it repaired. */
const lookAfter = async (): Promise<string | null> => {
  const seen = await upkeep.look(hostOf(on.root))
  const fault = upkeep.judge(seen)
  if (fault !== null) await upkeep.mend(hostOf(on.root), fault, seen)
  return fault
}

beforeEach(() => {
  on.root = newRoot()
  putUfw(on.root)
})
afterEach(() => dropRoot(on.root))

it("keeps ufw in sync with the members, and on removal restores it including the admin's overlapping rule", async () => {
  const before = files()
  expect(await hostOf(on.root).firewall.inCharge()).toMatchObject({ frontEnd: 'ufw' })
  await keep()
  expect(sources()).toEqual(['10.0.0.11', '10.0.0.12'])
  await hostOf(on.root).firewall.setMembers({ nodes: ['10.0.0.11', '10.0.0.13'], servers: ['10.0.0.11'] })
  expect([sources(), await lookAfter()]).toEqual([['10.0.0.11', '10.0.0.13'], null])
  await hostOf(on.root).firewall.turn('ufw', 'off')
  await hostOf(on.root).firewall.remove()
  expect(files()).toBe(before)
})

it('removes the ufw rules that were added for a rolled-back trial', async () => {
  const before = files()
  await hostOf(on.root).firewall.stage({ ruleset: RULES, windowMs: 5_000 })
  expect([sources().length, await lookAfter()]).toEqual([2, null])
  passWindow(on.root, 'timer')
  expect([await lookAfter(), files()]).toEqual(['surplus', before])
})

it('adds rules to ufw when it is enabled later', async () => {
  runUfw(on.root, ['--force', 'disable'])
  await keep()
  expect(sources()).toEqual([])
  runUfw(on.root, ['--force', 'enable'])
  expect([await lookAfter(), sources().length]).toEqual(['lacking', 2])
})
