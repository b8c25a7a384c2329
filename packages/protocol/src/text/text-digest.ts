import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import type { Hash } from '../base/ids.ts'

/** SHA-256 of a text's UTF-8 bytes, as hex. */
export const textDigest = (text: string): Hash => bytesToHex(sha256(utf8ToBytes(text)))
