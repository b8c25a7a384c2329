import type { RotatableCredential, ResolvedConfig } from '@drover/protocol'
import { serverTokenFingerprint } from '@drover/protocol/node'
import type { Context } from '../../../fleet/context.ts'
import { readSecret, readSecretIds, secretId } from '../../../store/secrets.ts'
import { tokenSecretName } from './order-secret.ts'

type Deps = Pick<Context, 'db' | 'keys'>

const TOKENS = ['server-token', 'agent-token'] as const

/**
 * Returns the names of the tokens that a cluster needs: the initial ones and the current rotated ones. An
 * adopted cluster's initial tokens are left out, because its first server reports them.
 */
export const requiredTokenNames = ({ adopts, rotated = {} }: ResolvedConfig): readonly string[] => {
  const rotatedNames = TOKENS.filter((name) => (rotated[name] ?? 0) > 0)
  return [
    ...(adopts === undefined ? TOKENS : []),
    ...rotatedNames.map((name) => tokenSecretName(name, rotated[name] ?? 0)),
  ]
}

/**
 * Returns the stored revisions of one of a cluster's tokens, where 0 is the initial one. All are kept,
 * because older snapshots need them.
 */
export const storedTokenRevisions = async (
  { db }: Pick<Context, 'db'>,
  cluster: string,
  name: string,
): Promise<readonly number[]> => {
  const first = secretId(cluster, name)
  return (await readSecretIds(db)).flatMap((id) => {
    if (id === first) return [0]
    const revision = id.startsWith(`${first}-`) ? Number(id.slice(first.length + 1)) : Number.NaN
    return Number.isInteger(revision) ? [revision] : []
  })
}

/**
 * Returns the revision for the next rotation. It is never one that the cluster has used, even after a restore
 * went back to an older one.
 */
export const nextRotationRevision = async (
  context: Pick<Context, 'db'>,
  cluster: string,
  { what, resolved }: { readonly what: RotatableCredential; readonly resolved: ResolvedConfig },
): Promise<number> =>
  Math.max(resolved.rotated?.[what] ?? 0, ...(await storedTokenRevisions(context, cluster, what))) + 1

/** Returns the revision of the cluster's stored server token that has this fingerprint, or null. */
const findServerToken = async (
  context: Deps,
  cluster: string,
  fingerprint: string,
): Promise<number | null> => {
  for (const revision of await storedTokenRevisions(context, cluster, 'server-token')) {
    const id = secretId(cluster, tokenSecretName('server-token', revision))
    if (serverTokenFingerprint(await readSecret(context.db, id, context.keys.kek)) === fingerprint)
      return revision
  }
  return null
}

export const hasServerToken = async (context: Deps, cluster: string, fingerprint: string): Promise<boolean> =>
  (await findServerToken(context, cluster, fingerprint)) !== null

/**
 * Returns the resolved config with the server token that decrypts a snapshot, because restoring to before a
 * rotation also restores the old token. Unchanged if no stored token matches.
 */
export const withSnapshotToken = async (
  context: Deps,
  cluster: string,
  { resolved, fingerprint }: { readonly resolved: ResolvedConfig; readonly fingerprint: string },
): Promise<ResolvedConfig> => {
  if ((await storedTokenRevisions(context, cluster, 'server-token')).length < 2) return resolved
  const revision = await findServerToken(context, cluster, fingerprint)
  return revision === null
    ? resolved
    : { ...resolved, rotated: { ...resolved.rotated, 'server-token': revision } }
}
