import { readFileSync } from 'node:fs'
import { EXAMPLE_RULESET, type Ruleset } from '@drover/protocol'
import { removeFakeHostDir, fakeHostAt, createFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { expireFirewallTrial } from '@drover/test/kit/fake-host/fake-host.ts'
import { installSimUfw, runSimUfw } from '@drover/test/kit/fake-host/sim-ufw.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { firewallDriftRepair as upkeep } from '../../drift-repair/firewall.ts'
import { startProgressTimer } from '../progress-timer.ts'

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

it('each ufw command is reported as progress', async () => {
  const reports: string[] = []
  const report = (detail: string): void => void reports.push(detail)
  const { firewall } = fakeHostAt(fixture.root)
  const countRules = (): number => files().split('### tuple').length - 1
  const before = countRules()
  await firewall.stage({ ruleset: RULES, windowMs: 5_000 }, report)
  expect(reports.slice(0, 2)).toEqual(['adding rules to ufw: command 1', 'adding rules to ufw: command 2'])
  expect(reports).toHaveLength(countRules() - before)
  await firewall.commit(RULES)
  reports.length = 0
  await firewall.setMembers({ nodes: ['10.0.0.11', '10.0.0.13'], servers: ['10.0.0.11'] }, report)
  expect(reports).toEqual(
    expect.arrayContaining(['adding rules to ufw: command 1', 'updating the rules of ufw: command 1']),
  )
})

it("a step whose ufw commands together outlast its time limit doesn't time out", async () => {
  let now = 0
  const timeouts: { at: number; controller: AbortController }[] = []
  const timer = startProgressTimer(60_000, {
    monotonic: () => now,
    timeout: (ms) => {
      const controller = new AbortController()
      timeouts.push({ at: now + ms, controller })
      return controller.signal
    },
  })
  await fakeHostAt(fixture.root).firewall.stage({ ruleset: RULES, windowMs: 5_000 }, (detail) => {
    timer.advance(detail)
    now += 30_000
    for (const { at, controller } of timeouts) if (at <= now) controller.abort()
  })
  expect([now, timer.signal.aborted]).toEqual([150_000, false])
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
