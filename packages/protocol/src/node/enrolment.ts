import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import { enrolmentRecordSchema, type EnrolmentRecord, type SignedEnrolment } from '../wire/handshake.ts'
import { fromBase64Url, toBase64Url } from './bytes.ts'
import { encodeJsonBytes, parseJsonBytesAs } from './json-bytes.ts'
import { sign, verify, type SigningKey, type VerifyKey } from './sign.ts'

/**
 * Signs the coordinator's permanent record that a key belongs to an enrolled host. The same record always
 * gives the same bytes.
 */
export const signEnrolment = (record: EnrolmentRecord, key: SigningKey): SignedEnrolment => {
  const { nodeId, nodePub, serial, at } = record
  const bytes = encodeJsonBytes({ nodeId, nodePub, serial, at })
  return {
    record: toBase64Url(bytes),
    signature: toBase64Url(sign(SIGNATURE_DOMAINS.enrolment, [bytes], key)),
  }
}

/** Returns the enrolment record, or null if the signature or the content is invalid. */
export const verifyEnrolment = (signed: SignedEnrolment, key: VerifyKey): EnrolmentRecord | null => {
  const bytes = fromBase64Url(signed.record)
  const signature = fromBase64Url(signed.signature)
  if (
    bytes === null ||
    signature === null ||
    !verify(SIGNATURE_DOMAINS.enrolment, [bytes], { signature, key })
  )
    return null
  const read = parseJsonBytesAs(enrolmentRecordSchema, bytes)
  return read.ok ? read.value : null
}
