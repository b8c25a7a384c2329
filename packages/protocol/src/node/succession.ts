import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import { SIGNATURE_LENGTH } from '../wire/layout.ts'
import {
  type KeyRotationRecord,
  keyRotationRecordSchema,
  KeyRotationRecordsSchema,
} from '../wire/handshake.ts'
import { concatBytes, fromBase64Url, toBase64Url } from './bytes.ts'
import { encodeJsonBytes, parseJsonBytesAs } from './json-bytes.ts'
import { sign, type SigningKey, toVerifyKey, verify, type VerifyKey } from './sign.ts'
import { KEY_ROTATION_RECORDS_PATH } from '../wire/limits.ts'
import { sendUnpinnedRequest, type UnpinnedRequestOptions } from './http/unpinned-request.ts'

/**
 * The coordinator identity that a client pins: its signing key and certificate pin. `serial` 0 is the
 * identity from the join command or login.
 */
export type PinnedIdentity = { readonly key: VerifyKey; readonly pin: string; readonly serial: number }

/**
 * Signs a key rotation record with the coordinator's previous key. The record announces its new key and
 * certificate pin.
 */
export const signKeyRotationRecord = (record: KeyRotationRecord, key: SigningKey): string => {
  const { serial, key: successorOf, pin } = record
  const bytes = encodeJsonBytes({ serial, key: successorOf, pin })
  return toBase64Url(concatBytes([sign(SIGNATURE_DOMAINS.rotateCoordinator, [bytes], key), bytes]))
}

/** Returns the key rotation record, or null if it is malformed or not signed by this key. */
const verifyKeyRotationRecord = (blob: string, key: VerifyKey): KeyRotationRecord | null => {
  const all = fromBase64Url(blob)
  if (all === null) return null
  const signature = all.subarray(0, SIGNATURE_LENGTH)
  const bytes = all.subarray(SIGNATURE_LENGTH)
  if (!verify(SIGNATURE_DOMAINS.rotateCoordinator, [bytes], { signature, key })) return null
  const read = parseJsonBytesAs(keyRotationRecordSchema, bytes)
  return read.ok ? read.value : null
}

const successorOf = (current: PinnedIdentity, blob: string): PinnedIdentity | null => {
  const record = verifyKeyRotationRecord(blob, current.key)
  const key = record === null ? null : toVerifyKey(fromBase64Url(record.key) ?? new Uint8Array())
  return record === null || key === null || record.serial < current.serial
    ? null
    : { key, pin: record.pin, serial: record.serial }
}

/**
 * Returns every identity that the coordinator has had since `from`, oldest first. Records with a wrong
 * signature or an older serial are ignored.
 */
export const listCoordinatorIdentities = (
  from: PinnedIdentity,
  chain: readonly string[],
): readonly [PinnedIdentity, ...PinnedIdentity[]] => {
  const all: [PinnedIdentity, ...PinnedIdentity[]] = [from]
  for (const blob of chain) {
    const after = successorOf(all.at(-1) ?? from, blob)
    if (after !== null) all.push(after)
  }
  return all
}

/**
 * Returns the coordinator's latest key and certificate pin after applying its signed key rotation records, or
 * the same object if none apply.
 */
export const latestCoordinatorIdentity = (from: PinnedIdentity, chain: readonly string[]): PinnedIdentity =>
  listCoordinatorIdentities(from, chain).at(-1) ?? from

/**
 * Fetches the coordinator's signed key rotation records, for a client that pins an older certificate. The
 * peer is authenticated only by the records' signatures. Returns an empty list on failure.
 */
export const fetchKeyRotationRecords = async (
  url: URL,
  options: UnpinnedRequestOptions,
): Promise<readonly string[]> => {
  const answer = await sendUnpinnedRequest(url, { path: KEY_ROTATION_RECORDS_PATH }, options)
  const read = parseJsonBytesAs(KeyRotationRecordsSchema, answer)
  return read.ok ? read.value.succession : []
}
