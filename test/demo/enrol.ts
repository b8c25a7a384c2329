import { HostResponseSchema } from '@drover/protocol'
import * as z from 'zod'
import type { DroverLab } from '../lab/drover/drover-lab.ts'
import type { Host } from '../lab/host.ts'
import { until } from '../lab/until.ts'
import { print } from './print.ts'
import type { DemoContext } from './demo-context.ts'

/** Waits until every host has reported its inventory, so that the plan can describe the hosts. */
const awaitInventory = (drover: DroverLab): Promise<true> =>
  until('the inventory of the hosts', async () => {
    const hosts = z
      .array(HostResponseSchema)
      .parse(JSON.parse(await drover.must(['get', 'hosts', '-o', 'json'])))
    return hosts.every((host) => Object.keys(host.inventory).length === 3) ? true : null
  })

/** Runs a join command on each host and waits for their inventory. */
export const enrolDemoHosts = async (
  { drover, clock }: DemoContext,
  parts: readonly (readonly [Host, 'server' | 'worker'])[],
): Promise<void> => {
  for (const [host, role] of parts) {
    const line = (await drover.must(['join-command', '--quiet', '--label', `role=${role}`])).trim()
    print(`${host.name}# ${line.replace(/drvj1_\S+/, 'drvj1_…')}`)
    const done = await clock.time(`${host.name} enrolled`, () => drover.enrol(host, line))
    print(done.stdout)
    if (done.code !== 0) throw new Error(`the join command failed on ${host.name}: ${done.stderr}`)
  }
  await awaitInventory(drover)
}
