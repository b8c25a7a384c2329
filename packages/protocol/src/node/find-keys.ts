import { parsePublicKey } from './keys.ts'
import { toVerifyKey, type VerifyKey } from './sign.ts'

/** Finds the age identities (`AGE-SECRET-KEY-1…`) in a text. Their checksums aren't checked. */
export const findAgeIdentities = (text: string): readonly string[] =>
  text.toUpperCase().match(/AGE-SECRET-KEY-1[0-9A-Z]*/g) ?? []

/** Finds the valid public keys of coordinators (`drvk1_…`) in a text. */
export const findCoordinatorKeys = (text: string): readonly VerifyKey[] =>
  (text.match(/drvk1_[a-z2-7]+/g) ?? []).flatMap(
    (key) => toVerifyKey(parsePublicKey(key) ?? new Uint8Array()) ?? [],
  )
