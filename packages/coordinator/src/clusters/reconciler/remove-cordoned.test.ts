import { advanceOneSecond, runStateOf, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const WITHOUT_AGENTS = SMALL_SPEC.replace('agents: { select: { role: worker } }\n', '')

const planRemoval = async (node: { readonly ready: boolean }) => {
  await fixture.startRun()
  await fixture.until('done')
  Object.assign(fixture.site.nodes['node-2'] ?? {}, { ...node, cordoned: true })
  await advanceOneSecond(fixture.coordinator, fixture.site)
  return fixture.forecast(WITHOUT_AGENTS)
}
const removalSteps = async (): Promise<readonly string[]> => {
  const { pass } = maintenanceSiteOf(fixture)
  for (let second = 0; second < 20; second += 1) await pass()
  return fixture.ledger().filter((line) => /drain|uninstall/.test(line))
}

it.each([
  [{ ready: true }, ['node-1 node.drain', 'node-2 k3s.uninstall']],
  [{ ready: false }, ['node-2 k3s.uninstall']],
])('a cordoned host whose Node is %j leaves with the steps %j', async (node, steps) => {
  const plan = await planRemoval(node)
  expect(plan.text.includes('node.drain')).toBe(node.ready)
  expect((await fixture.approve(plan)).status).toBe(201)
  expect(await removalSteps()).toEqual(steps)
})

it('a cordoned host keeps its k3s while a disruption budget blocks its drain', async () => {
  const plan = await planRemoval({ ready: true })
  fixture.site.hosts[0].script = ({ kind }) =>
    kind === 'node.drain' ? { code: 'node.drain', message: 'a budget allows no eviction' } : null
  await fixture.approve(plan)
  expect(await removalSteps()).not.toContain('node-2 k3s.uninstall')
  expect(runStateOf(fixture.coordinator)).toBe('asking')
})
