// What a client has written to the applications, and which of it may be gone. Times are Unix times in ms.
import { createHash } from 'node:crypto'

export const DATABASE_CLAIM = 'accounts/data-accounts-postgresql-0'
/** The chart has a template for this claim, so Helm manages its labels. */
export const MEDIA_CLAIM = 'accounts/accounts-media'
export const NOTES_CLAIM = 'notes/data'
export const CLAIMS = [DATABASE_CLAIM, MEDIA_CLAIM, NOTES_CLAIM] as const

/** Each kind of data, with the host name of its Ingress and the claim that stores it. */
export const COLLECTIONS = {
  users: { site: 'accounts.example.test', claim: DATABASE_CLAIM },
  avatars: { site: 'accounts.example.test', claim: MEDIA_CLAIM },
  notes: { site: 'notes.example.test', claim: NOTES_CLAIM },
  uploads: { site: 'notes.example.test', claim: NOTES_CLAIM },
} as const

export type Collection = keyof typeof COLLECTIONS
export const COLLECTION_NAMES = Object.keys(COLLECTIONS) as readonly Collection[]

export type Period = { readonly from: number; readonly to: number }
/** Its period lasts from the request until the answer. */
export type Write = Period & { readonly collection: Collection; readonly key: string }
/** The writes to a claim that Drover has said would be lost. */
export type StatedLoss = Period & { readonly claim: string }
/** What an application returns for a collection: its values by key. */
export type Contents = Readonly<Record<string, unknown>>

export const valueFor = (key: string): string => createHash('sha256').update(key).digest('hex')

export const isStored = ({ key }: Write, contents: Contents): boolean => contents[key] === valueFor(key)

const isStated = (write: Write, { claim, from, to }: StatedLoss): boolean =>
  claim === COLLECTIONS[write.collection].claim && write.to >= from && write.from <= to

/** Returns the writes that are missing or altered, although no stated loss covers them. */
export const findLostWrites = (
  writes: readonly Write[],
  contents: Contents,
  losses: readonly StatedLoss[],
): readonly Write[] =>
  writes.filter((write) => !isStored(write, contents) && !losses.some((loss) => isStated(write, loss)))
