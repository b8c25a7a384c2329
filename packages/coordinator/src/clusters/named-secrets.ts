import { type ApiRole, DroverError, formatNameList, hasPermission } from '@drover/protocol'
import { fromUtf8, utf8 } from '@drover/protocol/node'
import type { SecretResponse, SetSecretResponse } from '@drover/protocol/secrets'
import { type SecretUse, secretUsesOf } from '@drover/protocol/spec'
import { trackDiskFull } from '../fleet/commit.ts'
import type { Context } from '../fleet/context.ts'
import { highestReportedRevision } from '../fleet/state/secret-revisions.ts'
import {
  clusterSecretId,
  deleteClusterSecrets,
  readClusterSecrets,
  readHostSecretIds,
  replaceClusterSecrets,
  type StoredSecret,
  templateOfOwner,
} from '../store/cluster-secrets.ts'
import { encryptSecret, readSecret } from '../store/secrets.ts'
import { RECORD_NAMES } from '../fleet/revocations.ts'
import { sharedSecretUsesOf } from './templates.ts'
import type { FleetState } from '../fleet/state/fleet-state.ts'
import { isDeletedOverride, overriddenRevisionOf, readRivalRevisions } from './shared-secrets.ts'
import { operatorInputsAfter } from '../store/operator-inputs.ts'

/** `cluster` may be a `sharedSecretOwner`. */
type SecretKey = { readonly cluster: string; readonly name: string }
type Clusters = Pick<FleetState, 'clusters' | 'templates' | 'rollouts'>

/** The parts of a cluster's approved spec that refer to a secret. */
const approvedUsesOf = (
  { clusters }: Clusters,
  { cluster, name }: { readonly cluster: string; readonly name: string },
): readonly SecretUse[] => {
  const spec = clusters.get(cluster)?.spec
  return spec === undefined ? [] : secretUsesOf(spec).filter((use) => use.name === name)
}

/** Returns the approved revisions of a secret, starting with the revision that new hosts would get. */
const approvedRevisionsOf = (state: Clusters, { cluster, name }: SecretKey): readonly number[] => {
  const template = templateOfOwner(cluster)
  const uses =
    template === null
      ? [state.clusters.get(cluster)?.resolved.secrets ?? {}]
      : sharedSecretUsesOf(state, template)
  return uses.flatMap((secrets) => (Object.hasOwn(secrets, name) ? (secrets[name] ?? []) : []))
}

const secretView = (state: Clusters, secret: Omit<StoredSecret, 'bytes'>): SecretResponse => {
  const { cluster, name, revision, setAt } = secret
  const [approvedRevision = null] = approvedRevisionsOf(state, secret)
  const template = templateOfOwner(cluster)
  if (template !== null) {
    const usedBy = approvedRevision === null ? [] : [`template ${template}`]
    return {
      cluster: '',
      template,
      name,
      revision,
      approvedRevision,
      setAt,
      usedBy,
      clusterExists: state.templates.has(template),
    }
  }
  return {
    cluster,
    name,
    revision,
    approvedRevision,
    setAt,
    usedBy: approvedUsesOf(state, secret).map(({ by }) => by),
    clusterExists: state.clusters.has(cluster),
  }
}

/** Shows the newest revision of each secret. `stored` has the newest revisions first. */
export const secretListView = (state: Clusters, stored: readonly StoredSecret[]): SecretResponse[] =>
  [...new Map(stored.toReversed().map((one) => [`${one.cluster} ${one.name}`, one]))]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([, secret]) => secretView(state, secret))

type Deps = Pick<Context, 'db' | 'state' | 'keys' | 'now' | 'withLock' | 'removals'>

/** Newest first. */
const revisionsOf = async ({ db }: Deps, { cluster, name }: SecretKey): Promise<readonly StoredSecret[]> =>
  (await readClusterSecrets(db, cluster)).filter((one) => one.name === name)

/**
 * Throws if the secret is used in a file on the hosts and the caller isn't an admin, because only an admin
 * may change those files.
 */
const assertMaySet = ({ state }: Deps, key: SecretKey, role: ApiRole): void => {
  const use = approvedUsesOf(state, key).find(({ isHostFile }) => isHostFile)
  if (use !== undefined && !hasPermission(role, 'admin'))
    throw new DroverError(
      'auth.forbidden',
      `the secret ${key.name} is used by ${use.by}, so only an admin may change it, and your token has the role ${role}`,
    )
}

/**
 * Stores a value as a secret's next revision, unless the secret has it already. The approved revisions are
 * retained beside it, because hosts get those until a plan with the new one is approved.
 */
export const setNamedSecret = (
  context: Deps,
  { value, role, ...key }: SecretKey & { readonly value: string; readonly role: ApiRole },
): Promise<SetSecretResponse> =>
  context.withLock(async () => {
    const { db, state, keys } = context
    assertMaySet(context, key, role)
    const stored = await revisionsOf(context, key)
    const rivals = await readRivalRevisions(context, key)
    const [newest] = stored
    const isUsable =
      newest !== undefined && !isDeletedOverride(context, newest) && !rivals.includes(newest.revision)
    const isOnAllHosts = isUsable && (await readHostSecretIds(db, newest)).length === 0
    if (isOnAllHosts && fromUtf8(await readSecret(db, clusterSecretId(newest), keys.kek)) === value)
      return { ...secretView(state, newest), changed: false }
    // A revision is never used twice, because plans and approvals name a value by it.
    const deleted = context.removals.removedUpTo(RECORD_NAMES.secret(key))
    const approved = new Set(approvedRevisionsOf(state, key))
    const revision =
      Math.max(newest?.revision ?? 0, deleted, highestReportedRevision(state, key), ...approved, ...rivals) +
      1
    const next = { ...key, revision, setAt: context.now() }
    const view = secretView(state, next)
    const id = clusterSecretId(next)
    const row = await encryptSecret({ id, value: utf8(value), kek: keys.kek, now: next.setAt })
    const unused = stored.filter((one) => !approved.has(one.revision))
    const settings = await operatorInputsAfter(db, `secrets/${key.cluster}`, { names: [key.name], role })
    await trackDiskFull(state, () => replaceClusterSecrets(db, unused, { row, settings }))
    return { ...view, changed: true }
  })

/** Deletes a cluster's own value of a shared secret. Its next plan delivers the shared value. */
const deleteOverride = async (
  context: Deps,
  stored: readonly StoredSecret[],
  newest: StoredSecret,
): Promise<void> => {
  const approved = approvedRevisionsOf(context.state, newest)
  if (stored.some(({ revision }) => revision === overriddenRevisionOf(context.state, newest)))
    throw new DroverError(
      'resource.conflict',
      `hosts couldn't tell the secret ${newest.name} from the shared one, because an earlier release gave both the same revision: set the shared secret again, and apply the template first`,
    )
  context.removals.addRecord(RECORD_NAMES.secret(newest), newest.revision)
  await deleteClusterSecrets(
    context.db,
    stored.filter(({ revision }) => !approved.includes(revision)),
  )
}

export const deleteNamedSecret = (
  context: Deps,
  { role, ...key }: SecretKey & { readonly role: ApiRole },
): Promise<SecretResponse> =>
  context.withLock(async () => {
    const stored = await revisionsOf(context, key)
    const [newest] = stored
    const template = templateOfOwner(key.cluster)
    const owner = template === null ? `cluster ${key.cluster}` : `template ${template}`
    if (newest === undefined || isDeletedOverride(context, newest))
      throw new DroverError('resource.unknown', `${owner} has no secret called ${key.name}`)
    const view = secretView(context.state, newest)
    if (overriddenRevisionOf(context.state, key) !== undefined) {
      assertMaySet(context, key, role)
      await deleteOverride(context, stored, newest)
      return view
    }
    if (view.approvedRevision !== null)
      throw new DroverError(
        'resource.conflict',
        `the secret ${key.name} is used by ${formatNameList(view.usedBy)}: remove the reference from ${template === null ? `the spec of ${key.cluster}` : 'the template'} and apply it first`,
      )
    context.removals.addRecord(RECORD_NAMES.secret(key), newest.revision)
    await deleteClusterSecrets(context.db, stored)
    return view
  })
