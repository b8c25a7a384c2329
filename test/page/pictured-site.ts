// A well-kept site for the manual's pictures: the model test's simulated machines, with a real coordinator.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildPageFiles, writePageFiles } from '../../scripts/package/page-files.ts'
import { enableUsageReports } from '../kit/coordinator/usage-host.ts'
import { fleetLayout } from '../kit/model/fleet-events.ts'
import { type Layout, ModelSite } from '../kit/model/site.ts'
import { FIRST_VERSION, MINUTE, SNAPSHOTS } from '../kit/model/specs.ts'

const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as {
  version: string
}

export const HOME_SPEC = `cluster: home
k3s: { version: ${FIRST_VERSION} }
servers: { names: [home-1, home-2, home-3] }
agents: { names: [home-4, home-5] }
firewall:
  admins: [10.0.0.0/24]
  expose:
    - { ports: [6443], to: admins, on: servers }
    - { ports: [80, 443], to: anyone, on: agents }
snapshots: { schedule: '${SNAPSHOTS.cron}' }
volumeBackups: { schedule: '${SNAPSHOTS.cron}' }
`

const layoutWith = (targetFolder: string, shops: Layout): Layout => ({
  places: [
    ...shops.places,
    ...[1, 2, 3, 4, 5].map((n) => ({
      name: `home-${String(n)}`,
      ip: `10.0.0.1${String(n)}`,
      site: 'home' as const,
      role: n > 3 ? 'agent' : 'server',
    })),
  ],
  createClusters: async (site) => {
    site.token = await site.coordinator.token('admin', { owner: 'admin', expiresAt: site.now + 1e11 })
    site.world.k3s.home.volume.node = 'home-4'
    await site.must('backup', 'target', 'add', 'nas', targetFolder)
    await site.must('apply', '-f', site.writeSpec('home', HOME_SPEC), '--yes')
    await shops.createClusters(site)
  },
})

/** Starts `home`, with a volume and a backup target, and four shops from a template. */
export const openPicturedSite = async (targetFolder: string) => {
  const template = await ModelSite.createTemplate(0, layoutWith(targetFolder, fleetLayout(4)))
  await writePageFiles(join(template.coordinator.root, 'assets'), await buildPageFiles())
  const site = await template.copy()
  // Only a network mount counts as off-site, from the target's next listing on.
  Object.assign(site.coordinator.context, { filesystemOf: async () => 'nfs4' })
  await site.pass(16 * MINUTE)
  Object.assign(site.coordinator.context, { version, hostWaitTimeoutMs: 1000 })
  for (const [at, host] of [...site.state.hosts.values()].entries()) {
    Object.assign(host, { agentVersion: version })
    enableUsageReports(site.coordinator, host.id, () => ({
      cpuPercent: 4 + ((at * 17) % 40),
      memoryUsedMb: 1_200 + ((at * 1_300) % 4_000),
      memoryMb: 8_192,
      diskUsedMb: 11_200 + at * 700,
      diskMb: 51_200,
    }))
  }
  // With a new hello, a heartbeat confirms no earlier facts, so the machines must send theirs again.
  for (const machine of site.world.machines) machine.facts = { ...machine.facts }
  const url = await site.coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  const close = (): Promise<void> => site.remove().then(() => template.removeTemplate())
  return { site, url, close }
}
