import { readFileSync } from 'node:fs'
import { DROVER_LAYOUT, EXAMPLE_RULESET } from '@drover/protocol'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { flushNftRuleset } from '@drover/test/kit/fake-host/fake-host.ts'
import { installSimUfw } from '@drover/test/kit/fake-host/sim-ufw.ts'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { rulesetAllows } from '@drover/protocol/firewall'
import { firewallDriftRepair } from '../../drift-repair/firewall.ts'
import { absolutePath } from '../path.ts'
import { openCoordinatorPort } from './open-coordinator-port.ts'

const fixture = { root: '' }
const host = () => fakeHostAt(fixture.root)
const RULES = { ...EXAMPLE_RULESET, nodes: ['10.0.0.11'], admins: ['192.0.2.0/24'] }

const sourcesAllowed = async (): Promise<readonly string[]> => {
  const ruleset = (await host().firewall.state()).active?.ruleset ?? RULES
  return ['10.0.0.11', '192.0.2.7', '203.0.113.9'].filter((from) =>
    rulesetAllows(ruleset, { from, proto: 'tcp', port: 9443 }),
  )
}

beforeEach(() => {
  fixture.root = createFakeHostDir()
  installSimUfw(fixture.root)
})
afterEach(() => removeFakeHostDir(fixture.root))

it('the port is open to nodes and admins, also in ufw and after the saved rules are loaded again', async () => {
  await host().firewall.commit(RULES)
  expect(await openCoordinatorPort(host(), 9443)).toBe('opened')
  expect(await sourcesAllowed()).toEqual(['10.0.0.11', '192.0.2.7'])
  expect(readFileSync(`${fixture.root}/etc/ufw/user.rules`, 'utf8')).toContain('9443')
  expect(firewallDriftRepair.detect(await firewallDriftRepair.observe(host()))).toBeNull()
  flushNftRuleset(fixture.root)
  await host().firewall.restore()
  expect(await sourcesAllowed()).toEqual(['10.0.0.11', '192.0.2.7'])
})

it("nothing changes on a host without Drover's firewall, or under a veto", async () => {
  expect(await openCoordinatorPort(host(), 9443)).toBe('no-firewall')
  expect((await host().firewall.state()).active).toBeNull()
  await host().firewall.commit(RULES)
  await host().files.write(absolutePath(DROVER_LAYOUT.veto), '', 0o644)
  expect(await openCoordinatorPort(host(), 9443)).toBe('vetoed')
  expect(await sourcesAllowed()).toEqual([])
})
