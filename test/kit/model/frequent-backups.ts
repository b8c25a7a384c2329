// A simulated cluster whose claims are backed up every 15 minutes, as databases are by default.
import type { Json } from '@drover/protocol'
import type { Claim, ClusterVolumesResponse } from '@drover/protocol/volumes'
import { enableInspections } from '../coordinator/inspecting-host.ts'
import { inspect } from './host-reports.ts'
import { ModelSite } from './site.ts'
import { FIRST_CHANGE, ROLES } from './specs.ts'

const SCHEDULES = "{ schedule: '0 */6 * * *', claims: [{ namespace: shop, schedule: '*/15 * * * *' }] }"

const createEdge = async (site: ModelSite): Promise<void> => {
  const spec = site
    .specOf('edge', { change: FIRST_CHANGE })
    .replace(/^volumeBackups:.*/m, `volumeBackups: ${SCHEDULES}`)
    .replaceAll(/^(?:upgrade|osUpdates):.*\n/gm, '')
  await site.must('apply', '-f', site.writeSpec('edge', spec), '--yes')
}

const copyClaim = (claim: Claim, at: number): Claim => {
  const { template, volume } = claim
  if (at === 0 || !volume?.local) return claim
  const name = `data-${String(at)}`
  const local = { ...volume.local, path: `${volume.local.path}-${name}` }
  return { ...claim, uid: name, template: { ...template, name }, volume: { ...volume, name, local } }
}

const multiplyClaims = (site: ModelSite, count: number): void => {
  for (const machine of site.world.machines)
    enableInspections(site.coordinator, machine.id, (topic, params) => {
      const report = inspect(site.siteOf('edge'), machine, [topic, params])
      if (topic !== 'claims' || report instanceof Error) return report
      const { only } = params as { readonly only: Claim['template'] | null }
      const claims = (report as { claims: Claim[] }).claims
        .flatMap((claim) => Array.from({ length: count }, (_, at) => copyClaim(claim, at)))
        .filter(({ template }) => (only ?? template).name === template.name)
      return { ...(report as object), claims } as Json
    })
}

export type FrequentBackups = AsyncDisposable & {
  readonly site: ModelSite
  /** Lets time pass, and then waits until each claim has a new backup. */
  readonly backUpAfter: (ms: number, tickMs?: number) => Promise<void>
}

export const startFrequentBackups = async (count: number): Promise<FrequentBackups> => {
  const places = ROLES.edge.map((role, at) => ({
    name: `edge-${String(at + 1)}`,
    ip: `10.0.1.${String(11 + at)}`,
    site: 'edge' as const,
    role,
  }))
  const template = await ModelSite.createTemplate(0, { places, createClusters: createEdge })
  const site = await template.copy()
  multiplyClaims(site, count)
  const countBackedUpSince = async (since: number): Promise<number> => {
    const { volumes } = (await site.api('GET /api/v1/clusters/edge/volumes')).json as ClusterVolumesResponse
    return volumes.filter(({ backups, progress }) => progress === null && (backups[0]?.at ?? 0) >= since)
      .length
  }
  return {
    site,
    backUpAfter: async (ms, tickMs = 5_000) => {
      const since = site.now + ms
      await site.tick(ms)
      for (let ticks = 1; ticks % 10 !== 0 || (await countBackedUpSince(since)) < count; ticks += 1) {
        if (ticks > 20 * count + 100) throw new Error("the claims didn't get their backups")
        await site.tick(tickMs)
      }
    },
    [Symbol.asyncDispose]: async () => {
      await site.remove()
      template.removeTemplate()
    },
  }
}
