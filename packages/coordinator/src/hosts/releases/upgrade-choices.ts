import { type ClusterSpec, compareK3sVersions, parseK3sVersion, type RouteResponse } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { readArtifacts } from '../../store/artifacts.ts'
import { minorVersionOf } from './newest-releases.ts'

/**
 * Lists the newer releases that a cluster can install in one step, which excludes skipping a minor version.
 * Only a cluster whose origin is `release` causes a lookup upstream.
 */
export const findUpgradeChoices = async (
  { db, channels }: Pick<Context, 'db' | 'channels'>,
  { version: current, origin }: ClusterSpec['k3s'],
): Promise<RouteResponse<'spec.upgrades'>> => {
  const [major, minor] = parseK3sVersion(current)
  const minors = [minor, minor + 1].map((one) => `v${String(major)}.${String(one)}`)
  const lookups = origin === 'release' ? await Promise.all(minors.map((one) => channels.read(one))) : []
  const cached = origin === 'file' ? [] : (await readArtifacts(db)).filter(({ kind }) => kind === 'k3s')
  const versions = [...new Set([...lookups, ...cached].flatMap(({ version }) => version ?? []))]
    .filter((version) => minors.includes(minorVersionOf(version)) && compareK3sVersions(version, current) > 0)
    .toSorted(compareK3sVersions)
  // The next minor version may not exist yet, so only a failure for the current one counts.
  const [own] = lookups
  return { versions, origin, failure: own?.version === null ? `${own.url}: ${own.failure}` : null }
}
