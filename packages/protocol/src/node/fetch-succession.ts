import { KeyRotationRecordsSchema } from '../wire/handshake.ts'
import { KEY_ROTATION_RECORDS_PATH } from '../wire/limits.ts'
import { parseJsonBytesAs } from './json-bytes.ts'
import { sendUnpinnedRequest, type UnpinnedRequestOptions } from './unpinned-request.ts'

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
