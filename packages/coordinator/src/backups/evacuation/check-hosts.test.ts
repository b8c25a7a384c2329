import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import {
  executeNewOrders,
  reportFacts,
  sendPendingStepResults,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { awaitsEvacuationCheck } from './check-hosts.ts'

const fixture = useSite()

it("a leaving host is neither drained nor wiped while the connected servers can't be asked about its claims", async () => {
  await fixture.startRun()
  await fixture.until('done')
  await fixture.approve(
    await fixture.forecast(SMALL_SPEC.replace('agents: { select: { role: worker } }\n', '')),
  )
  const { coordinator, site } = fixture
  for (let second = 0; second < 20; second += 1) {
    coordinator.clock.advance(1000)
    await coordinator.plan()
    for (const host of site.hosts) {
      executeNewOrders(coordinator, host, site.nodes)
      await sendPendingStepResults(coordinator, host)
      await reportFacts(coordinator, host, site.nodes)
    }
  }
  expect(fixture.ledger().filter((line) => /drain|uninstall/.test(line))).toEqual([])
  expect(awaitsEvacuationCheck(coordinator.context.state, 'home')).toBe(true)

  const { pass } = maintenanceSiteOf(fixture)
  for (let second = 0; second < 20; second += 1) await pass()
  expect(fixture.ledger()).toContain('node-2 k3s.uninstall')
})
