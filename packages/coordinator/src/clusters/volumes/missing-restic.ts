import { createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { resticReleaseFor } from '@drover/protocol/volumes'
import { volumeStatesOf } from '../../backups/volumes/volume-state.ts'
import { finding } from '../../core/planner/finding.ts'
import { exclusionOf, volumeSettingsOf } from '../../core/volumes/policy.ts'
import type { Context } from '../../fleet/context.ts'
import { archOf, memberHostsOf } from '../../fleet/state/queries.ts'
import { findCachedRestic, OWN_ARCH, resticImportCommandOf } from '../../hosts/releases/restic-artifact.ts'
import { readArtifacts } from '../../store/artifacts.ts'

type Deps = Pick<Context, 'db' | 'dataDir' | 'state' | 'settings'>
type Config = Pick<PlannerInput, 'spec' | 'resolved'>

/** A new cluster may get claims at any time. */
const needsRestic = ({ state }: Deps, { spec }: Config): boolean => {
  const cluster = state.clusters.get(spec.cluster)
  const claims = cluster && volumeStatesOf(state).get(cluster.uid)?.claims
  return claims
    ? [...claims.values()].some((claim) => exclusionOf(spec, claim) === null)
    : cluster === undefined && volumeSettingsOf(spec) !== null
}

/** A coordinator that gets k3s from GitHub can download restic from there too. */
const mayBeOffline = async ({ db, settings }: Deps, { spec: { k3s } }: Config): Promise<boolean> =>
  k3s.origin !== 'release' ||
  k3s.sha256 !== undefined ||
  settings.releaseBase !== undefined ||
  (await readArtifacts(db)).some(({ kind, version }) => kind === 'k3s' && version === k3s.version)

/** Says how to import restic, before the first backup fails for lack of it. */
export const noteMissingRestic = async (context: Deps, config: Config): Promise<readonly Finding[]> => {
  if (!needsRestic(context, config) || !(await mayBeOffline(context, config))) return []
  const archs = [...new Set([OWN_ARCH, ...memberHostsOf(context.state, config.resolved.roles).map(archOf)])]
  const cached = await Promise.all(archs.map((arch) => findCachedRestic(context, arch)))
  const missing = archs
    .filter((_, at) => cached[at] === undefined)
    .map((arch) => ({ arch, ...resticReleaseFor(arch) }))
  const args = {
    urls: missing.map(({ url }) => url).join(' and '),
    commands: missing.map(({ name, arch }) => resticImportCommandOf(name, arch)).join(' && '),
  }
  return missing.length === 0 ? [] : [finding('note', createMessage('finding.restic-missing', args))]
}
