import { openSite, type Site, type LabSiteOptions } from '../test/lab/drover/site.ts'
import { missingLabRequirements } from '../test/lab/requirements.ts'
import type { BenchRow } from './row.ts'

/**
 * Runs a measurement on fresh lab hosts, with a coordinator that has k3s cached. If this machine can't run a
 * lab, returns one row named `title` that lists what is missing.
 */
export const measureOnLabHosts = async (
  title: string,
  { hosts, ...spec }: Omit<LabSiteOptions, 'hosts'> & { readonly hosts: readonly string[] },
  measure: (site: Site) => Promise<readonly BenchRow[]>,
): Promise<readonly BenchRow[]> => {
  const missing = missingLabRequirements()
  if (missing.length > 0)
    return [{ name: title, value: `no lab here: ${missing.map(({ how }) => how).join('; ')}` }]
  const site = await openSite({ ...spec, hosts: Object.fromEntries(hosts.map((host) => [host, null])) })
  try {
    return await measure(site)
  } finally {
    await site.close()
  }
}
