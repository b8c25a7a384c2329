import { DOMAINS } from '../wire/domains.ts'
import { enrolmentRecordSchema, type EnrolmentRecord, type SignedEnrolment } from '../wire/handshake.ts'
import { fromText, toText } from './bytes.ts'
import { jsonBytes, readJsonAs } from './json-bytes.ts'
import { sign, verify, type SigningKey, type VerifyKey } from './sign.ts'

/**
 * Signs the coordinator's permanent record that a key belongs to an enrolled host. The same record always
 * gives the same bytes.
 */
export const signEnrolment = (record: EnrolmentRecord, key: SigningKey): SignedEnrolment => {
  const { nodeId, nodePub, serial, at } = record
  const bytes = jsonBytes({ nodeId, nodePub, serial, at })
  return { record: toText(bytes), signature: toText(sign(DOMAINS.enrolment, [bytes], key)) }
}

/** Returns the enrolment record, or null if the signature or the content is invalid. */
export const openEnrolment = (signed: SignedEnrolment, key: VerifyKey): EnrolmentRecord | null => {
  const bytes = fromText(signed.record)
  const signature = fromText(signed.signature)
  if (bytes === null || signature === null || !verify(DOMAINS.enrolment, [bytes], { signature, key }))
    return null
  const read = readJsonAs(enrolmentRecordSchema, bytes)
  return read.ok ? read.value : null
}
