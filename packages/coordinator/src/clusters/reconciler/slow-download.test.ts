import { enrolThreeServersAndWorker, LARGE_SPEC, runStateOf } from '@drover/test/kit/coordinator/drive.ts'
import { connectHost, processOrders, unstartedOrdersOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const state = useSite(enrolThreeServersAndWorker)
const NEXT_SPEC = LARGE_SPEC.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))
const PROGRESS = {
  attempt: 1,
  state: 'progress',
  phase: 'applying',
  detail: 'downloading',
  elapsedMs: 0,
} as const
/** Seconds in which the other hosts do what they can, and then 80 minutes. */
const PAUSES_MS = [...Array<number>(8).fill(1_000), ...Array<number>(8).fill(600_000)]

/** Applies a spec while one host takes 80 minutes for its download, and returns the run's states meanwhile. */
const applySlowly = async (spec: string, slowHost: string): Promise<readonly string[]> => {
  const { coordinator, site } = state
  const seen = new Set<string>()
  await state.approve(await state.forecast(spec))
  for (const pauseMs of PAUSES_MS) {
    await coordinator.plan()
    seen.add(runStateOf(coordinator))
    coordinator.clock.advance(pauseMs)
    for (const host of site.hosts) {
      const download = unstartedOrdersOf(coordinator, host).find(({ kind }) => kind === 'binary.install')
      const isSlow = host.name === slowHost && download !== undefined
      if (isSlow) host.outbox.set(download.id, { ...PROGRESS, order: download.id })
      await connectHost(coordinator, host, site.nodes)
      if (!isSlow) await processOrders(coordinator, host, site.nodes)
    }
  }
  await state.until('done')
  return [...seen]
}

it("the wait for the first server doesn't run out while another server downloads k3s", async () => {
  expect(await applySlowly(LARGE_SPEC, 'node-3')).toEqual(['running'])
})

it("in an upgrade, an agent's wait doesn't run out while a server downloads k3s", async () => {
  await state.approve(await state.forecast(LARGE_SPEC))
  await state.until('done')
  expect(await applySlowly(NEXT_SPEC, 'node-3')).toEqual(['running'])
})
