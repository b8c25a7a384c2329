// A box can have a secret from its template, or its own under the same name. Plans and hosts know a value only
// by its name and revision, so these owners share one sequence of revisions.
import type { Context } from '../fleet/context.ts'
import { RECORD_NAMES } from '../fleet/revocations.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import {
  readClusterSecrets,
  type SecretRevision,
  type StoredSecret,
  templateOfOwner,
} from '../store/cluster-secrets.ts'

type SecretKey = Pick<SecretRevision, 'cluster' | 'name'>

/** True for a template, its clusters, and a cluster that doesn't exist yet. */
const mayShareSecrets = ({ clusters }: FleetState, owner: string): boolean =>
  !clusters.has(owner) || clusters.get(owner)?.resolved.template !== undefined

/** Returns the revisions of other owners' secrets that could take this one's place on a box. */
export const readRivalRevisions = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  { cluster, name }: SecretKey,
): Promise<readonly number[]> =>
  (mayShareSecrets(state, cluster) ? await readClusterSecrets(db) : [])
    .filter(
      (other) => other.name === name && other.cluster !== cluster && mayShareSecrets(state, other.cluster),
    )
    .filter((other) => (templateOfOwner(cluster) ?? templateOfOwner(other.cluster)) !== null)
    .map(({ revision }) => revision)

/** Returns the revision of the shared secret that a cluster's own one overrides, if any. */
export const overriddenRevisionOf = (
  { clusters }: Pick<FleetState, 'clusters'>,
  { cluster, name }: SecretKey,
): number | undefined =>
  new Map(Object.entries(clusters.get(cluster)?.resolved.template?.secrets ?? {})).get(name)

/** A deleted override stays stored, because its box needs it until a plan delivers the shared value. */
export const isDeletedOverride = (
  { state, removals }: Pick<Context, 'state' | 'removals'>,
  secret: SecretRevision,
): boolean => {
  const { template, secrets = {} } = state.clusters.get(secret.cluster)?.resolved ?? {}
  if (template === undefined || secret.revision > removals.removedUpTo(RECORD_NAMES.secret(secret)))
    return false
  return Object.hasOwn(template.secrets, secret.name) || secrets[secret.name] !== secret.revision
}

export const readUndeletedSecrets = async (
  context: Pick<Context, 'db' | 'state' | 'removals'>,
): Promise<readonly StoredSecret[]> =>
  (await readClusterSecrets(context.db)).filter((secret) => !isDeletedOverride(context, secret))
