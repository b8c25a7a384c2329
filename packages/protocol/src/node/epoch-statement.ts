import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import { SIGNATURE_LENGTH } from '../wire/layout.ts'
import {
  EPOCH_STATEMENT_PATH,
  type EpochStatement,
  epochStatementSchema,
  type SignedEpochStatement,
  SignedEpochStatementSchema,
} from '../wire/takeover.ts'
import { concatBytes, fromBase64Url, toBase64Url } from './bytes.ts'
import { encodeJsonBytes, parseJsonBytesAs } from './json-bytes.ts'
import { sign, type SigningKey, verify, type VerifyKey } from './sign.ts'
import { latestCoordinatorIdentity } from './succession.ts'
import { sendUnpinnedRequest, type UnpinnedRequestOptions } from './http/unpinned-request.ts'

export const signEpochStatement = (
  statement: EpochStatement,
  { signing, succession }: { readonly signing: SigningKey; readonly succession: readonly string[] },
): SignedEpochStatement => {
  const bytes = encodeJsonBytes(statement)
  const signature = sign(SIGNATURE_DOMAINS.epochStatement, [bytes], signing)
  return { statement: toBase64Url(concatBytes([signature, bytes])), succession: [...succession] }
}

/** Returns the statement if `trusted` or a successor of that key has signed it, otherwise null. */
export const verifyEpochStatement = (
  { statement, succession }: SignedEpochStatement,
  trusted: VerifyKey,
): EpochStatement | null => {
  const all = fromBase64Url(statement) ?? new Uint8Array()
  const signature = all.subarray(0, SIGNATURE_LENGTH)
  const bytes = all.subarray(SIGNATURE_LENGTH)
  const { key } = latestCoordinatorIdentity({ key: trusted, pin: '', serial: 0 }, succession)
  if (!verify(SIGNATURE_DOMAINS.epochStatement, [bytes], { signature, key })) return null
  const read = parseJsonBytesAs(epochStatementSchema, bytes)
  return read.ok ? read.value : null
}

/**
 * Sends a signed epoch statement to the coordinator at `url`. Resolves with that coordinator's own statement,
 * which isn't verified yet, or with null if there is no answer.
 */
export const presentEpochStatement = async (
  url: URL,
  signed: SignedEpochStatement,
  options: UnpinnedRequestOptions,
): Promise<SignedEpochStatement | null> => {
  const answer = await sendUnpinnedRequest(url, { path: EPOCH_STATEMENT_PATH, body: signed }, options)
  const read = parseJsonBytesAs(SignedEpochStatementSchema, answer)
  return read.ok ? read.value : null
}
