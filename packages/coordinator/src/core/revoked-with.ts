// Decides which tokens end with a revoked API token: all that its holder could have made with it.
import { type ApiRole, canGrantRole, type Time } from '@drover/protocol'

/** `createdWith` is null for a token from before 0.38.0, and `createdBy` for one that root has created. */
type CreatedToken = {
  readonly id: string
  readonly createdBy: string | null
  readonly createdWith: string | null
  readonly createdAt: Time
  /** The least role that creating it needed. */
  readonly role: ApiRole
}

type ApiToken = CreatedToken & {
  readonly owner: string
  readonly rotatedFrom: string | null
  readonly expiresAt: Time
  readonly revokedAt: Time | null
}

type Tokens = { readonly api: readonly ApiToken[]; readonly join: readonly CreatedToken[] }

/** The tokens that may have created a token. There are several only if its creator wasn't recorded. */
const creatorsOf = (api: readonly ApiToken[], token: CreatedToken): readonly string[] =>
  token.createdWith === null
    ? api
        .filter(
          ({ id, owner, role }) =>
            id !== token.id && owner === token.createdBy && canGrantRole(role, token.role),
        )
        .filter(({ createdAt }) => createdAt <= token.createdAt)
        .filter(({ expiresAt, revokedAt }) => token.createdAt <= Math.min(expiresAt, revokedAt ?? Infinity))
        .map(({ id }) => id)
    : [token.createdWith]

/** The tokens that a token was rotated from, newest first. */
const predecessorsOf = (api: readonly ApiToken[], id: string | undefined): readonly ApiToken[] => {
  const byId = new Map(api.map((token) => [token.id, token]))
  const found: ApiToken[] = []
  for (
    let token = byId.get(byId.get(id ?? '')?.rotatedFrom ?? '');
    token;
    token = byId.get(token.rotatedFrom ?? '')
  )
    found.push(token)
  return found
}

/**
 * Whether `token` has replaced its predecessor. The owner's rotation is the last one, because it ends the
 * predecessor, while a thief's leaves it valid.
 */
const hasReplaced = (api: readonly ApiToken[], token: ApiToken, predecessor: ApiToken): boolean =>
  predecessor.revokedAt !== null &&
  !api.some((other) => other.rotatedFrom === predecessor.id && other.createdAt > token.createdAt)

/** The tokens that a token has replaced by rotation. What they created has passed on to it. */
const replacedBy = (api: readonly ApiToken[], token: ApiToken): readonly ApiToken[] => {
  const chain = [token, ...predecessorsOf(api, token.id)]
  const end = chain.findIndex((one, at) => at > 0 && !hasReplaced(api, chain[at - 1] ?? one, one))
  return chain.slice(1, end === -1 ? undefined : end)
}

/**
 * Returns the IDs of `revoked` and of the tokens that end with them, at any depth: those that they created,
 * also before a rotation, and those that were rotated from them. The caller's token and what it has created
 * are spared, unless it is among `revoked`.
 */
export const revokedWith = (
  { api, join }: Tokens,
  revoked: readonly string[],
  caller?: string,
): ReadonlySet<string> => {
  const named = api.filter(({ id }) => revoked.includes(id))
  const ended = new Set([...named, ...named.flatMap((token) => replacedBy(api, token))].map(({ id }) => id))
  const own = new Set([caller, ...predecessorsOf(api, caller).map(({ id }) => id)])
  const creators = new Map([...api, ...join].map((token) => [token.id, creatorsOf(api, token)]))
  const hasEndedCreator = ({ id }: CreatedToken): boolean => {
    const candidates = creators.get(id) ?? []
    return candidates.length > 0 && candidates.every((one) => ended.has(one))
  }
  const endsToo = (token: ApiToken): boolean =>
    !own.has(token.id) && (token.rotatedFrom === null ? hasEndedCreator(token) : ended.has(token.rotatedFrom))
  for (let size = 0; size < ended.size;) {
    size = ended.size
    for (const token of api) if (endsToo(token)) ended.add(token.id)
  }
  return new Set([...ended, ...join.filter(hasEndedCreator).map(({ id }) => id)])
}
