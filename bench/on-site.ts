import { findRestic } from '../test/kit/restic.ts'
import { openRecoveryLab, type RecoveryLab } from '../test/lab/drover/recovery-story.ts'
import { openSite, type Site, type LabSiteOptions } from '../test/lab/drover/site.ts'
import { openFaultSite } from '../test/lab/faults/fault-site.ts'
import type { FaultSiteName } from '../test/lab/faults/fault.ts'
import { missingLabRequirements } from '../test/lab/requirements.ts'
import type { BenchRow } from './row.ts'

/** Returns one row named `title` that lists what this machine lacks to run a lab, or null if it can. */
export const rowsWithoutLab = (title: string): readonly BenchRow[] | null => {
  const missing = missingLabRequirements()
  if (missing.length === 0) return null
  return [{ name: title, value: `no lab here: ${missing.map(({ how }) => how).join('; ')}` }]
}

/** Names the k3s of a site, for the `k3s` column. */
export const k3sLabelOf = ({ k3s }: Pick<Site, 'k3s'>): string =>
  `${k3s.isReal ? 'real' : 'stand-in'} ${k3s.version}`

/**
 * Runs a measurement on fresh lab hosts, with a coordinator that has k3s cached. If this machine can't run a
 * lab, returns one row named `title` that lists what is missing.
 */
export const measureOnLabHosts = async (
  title: string,
  { hosts, ...spec }: Omit<LabSiteOptions, 'hosts'> & { readonly hosts: readonly string[] },
  measure: (site: Site) => Promise<readonly BenchRow[]>,
): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(title)
  if (skipped !== null) return skipped
  const site = await openSite({ ...spec, hosts: Object.fromEntries(hosts.map((host) => [host, null])) })
  try {
    return await measure(site)
  } finally {
    await site.close()
  }
}

/** Like `measureOnLabHosts`, with a cluster on the hosts that Drover calls healthy. */
export const measureOnHealthyCluster = async (
  title: string,
  name: FaultSiteName,
  measure: (site: Site) => Promise<readonly BenchRow[]>,
): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(title)
  if (skipped !== null) return skipped
  const site = await openFaultSite(name)
  try {
    return (await measure(site)).map((row) => ({ ...row, k3s: k3sLabelOf(site) }))
  } finally {
    await site.close()
  }
}

/** Like `measureOnLabHosts`, on bare hosts for a real k3s that runs pods. `measure` gets restic's path. */
export const measureWithRestic = async (
  title: string,
  { name, hosts }: { readonly name: string; readonly hosts: readonly string[] },
  measure: (site: RecoveryLab, restic: string) => Promise<readonly BenchRow[]>,
): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(title)
  if (skipped !== null) return skipped
  const restic = findRestic()
  if (restic === null || (process.env['K3S_BIN'] ?? '') === '' || process.env['K3S_IMAGES'] === undefined)
    return [{ name: title, value: 'needs restic, K3S_BIN and K3S_IMAGES' }]
  const site = await openRecoveryLab(name, hosts)
  try {
    return (await measure(site, restic)).map((row) => ({ ...row, k3s: k3sLabelOf(site) }))
  } finally {
    await site.close()
  }
}
