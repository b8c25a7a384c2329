import { rmSync } from 'node:fs'
import { blobText, pinText } from '@drover/protocol/wire'
import {
  allSuccessors,
  equalBytes,
  followSuccession,
  type KnownAs,
  type VerifyKey,
} from '@drover/protocol/node'
import * as z from 'zod'
import { readJsonFile } from './read-json-file.ts'
import { readOrSetAside } from './set-aside.ts'
import { StateFileError } from './state-file-error.ts'
import { writeDurable } from './write-durable.ts'

/** `pin` is for steps, which read it without checking signatures again. */
const StoredSchema = z.strictObject({ pin: pinText, succession: z.array(blobText(1_024)).max(64) })

const read = (file: string): z.infer<typeof StoredSchema> =>
  readJsonFile(file, StoredSchema, { maxBytes: 131_072, secret: false })

/** What the coordinator is known by now, and how it says something new. */
export type FollowedCoordinator = {
  readonly known: () => KnownAs
  /** Every signing key that it has had, the first one first: what is stored here may be signed by any. */
  readonly keys: () => readonly VerifyKey[]
  /** Takes in its succession; true where it is known by something else than before. */
  readonly heard: (succession: readonly string[]) => boolean
}

type Install = Omit<KnownAs, 'serial'>

/**
 * As the install line named it; the highest epoch that it was met in, since whoever has stolen an old key may
 * also have kept an old word; and where lines for people go.
 */
type First = Install & {
  readonly epoch: () => number
  readonly log: (line: string) => void
}

const isSame = (a: KnownAs, b: KnownAs): boolean =>
  a.pin === b.pin && equalBytes(a.key.publicKey, b.key.publicKey)

/** The signing keys of a coordinator that was installed as `install`, for a step: it only reads the file. */
export const readFollowedKeys = (file: string, install: Install): readonly VerifyKey[] => {
  try {
    return allSuccessors({ ...install, serial: 0 }, read(file).succession).map(({ key }) => key)
  } catch (error) {
    if (error instanceof StateFileError) return [install.key]
    throw error
  }
}

/**
 * Knows the coordinator as the install line named it and, from then on, by what it has said itself, signed
 * with its own key. The words lie in `file`; those of another coordinator, from before this host was
 * installed again, are removed.
 */
export const openFollowed = (file: string, { key, pin, epoch, log }: First): FollowedCoordinator => {
  const first: KnownAs = { key, pin, serial: 0 }
  const instead = 'the coordinator is asked for it again'
  const stored = readOrSetAside(file, () => read(file), { log, instead })
  let all = allSuccessors(first, stored?.succession ?? [])
  const known = (): KnownAs => all.at(-1) ?? first
  if (stored !== null && all.length === 1) rmSync(file, { force: true })
  return {
    known,
    keys: () => all.map((one) => one.key),
    heard: (succession) => {
      const before = known()
      const next = followSuccession({ ...before, serial: Math.max(before.serial, epoch()) }, succession)
      if (isSame(next, before)) return false
      const content = { pin: next.pin, succession: [...succession] }
      writeDurable(file, `${JSON.stringify(content)}\n`, 0o600)
      all = [...all, next]
      log(`the coordinator has new keys, signed with the one before; its certificate: ${next.pin}`)
      return true
    },
  }
}
