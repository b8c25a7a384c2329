import { readFileSync } from 'node:fs'
import { EXAMPLE_RULESET, type Ruleset } from '@drover/protocol'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { expireFirewallTrial } from '@drover/test/kit/fake-host/fake-host.ts'
import { installSimUfw, runSimUfw } from '@drover/test/kit/fake-host/sim-ufw.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { firewallDriftRepair as upkeep } from '../../drift-repair/firewall.ts'

const RULES: Ruleset = {
  ...EXAMPLE_RULESET,
  nodes: ['10.0.0.11', '10.0.0.12'],
  servers: ['10.0.0.11'],
  admit: [
    { from: 'anyone', proto: 'tcp', ports: [22] },
    { from: 'nodes', proto: 'tcp', ports: [6443, 10_250] },
  ],
}
const fixture = { root: '' }
const files = (): string =>
  ['user.rules', 'ufw.conf'].map((name) => readFileSync(`${fixture.root}/etc/ufw/${name}`, 'utf8')).join('')
const sources = (): readonly string[] => files().match(/(?<=6443,10250 \S+ any )\S+/g) ?? []
const stageAndCommit = async (): Promise<void> => {
  await fakeHostAt(fixture.root).firewall.stage({ ruleset: RULES, windowMs: 5_000 })
  await fakeHostAt(fixture.root).firewall.commit(RULES)
}
/** Runs one drift repair pass and returns the fault that it repaired. */
const repairDrift = async (): Promise<string | null> => {
  const observed = await upkeep.observe(fakeHostAt(fixture.root))
  const fault = upkeep.detect(observed)
  if (fault !== null) await upkeep.repair(fakeHostAt(fixture.root), fault, observed)
  return fault
}

beforeEach(() => {
  fixture.root = createFakeHostDir()
  installSimUfw(fixture.root)
})
afterEach(() => removeFakeHostDir(fixture.root))

it("ufw's rules track cluster membership, and are restored when Drover's firewall is removed", async () => {
  const before = files()
  expect(await fakeHostAt(fixture.root).firewall.inCharge()).toMatchObject({ frontEnd: 'ufw' })
  await stageAndCommit()
  expect(sources()).toEqual(['10.0.0.11', '10.0.0.12'])
  await fakeHostAt(fixture.root).firewall.setMembers({
    nodes: ['10.0.0.11', '10.0.0.13'],
    servers: ['10.0.0.11'],
  })
  expect([sources(), await repairDrift()]).toEqual([['10.0.0.11', '10.0.0.13'], null])
  await fakeHostAt(fixture.root).firewall.turn('ufw', 'off')
  await fakeHostAt(fixture.root).firewall.remove()
  expect(files()).toBe(before)
})

it('rolling back a firewall trial also removes the ufw rules that were added for it', async () => {
  const before = files()
  await fakeHostAt(fixture.root).firewall.stage({ ruleset: RULES, windowMs: 5_000 })
  expect([sources().length, await repairDrift()]).toEqual([2, null])
  expireFirewallTrial(fixture.root, 'timer')
  expect([await repairDrift(), files()]).toEqual(['surplus', before])
})

it('Drover adds its rules to a ufw that is enabled after the firewall was set up', async () => {
  runSimUfw(fixture.root, ['--force', 'disable'])
  await stageAndCommit()
  expect(sources()).toEqual([])
  runSimUfw(fixture.root, ['--force', 'enable'])
  expect([await repairDrift(), sources().length]).toEqual(['lacking', 2])
})
