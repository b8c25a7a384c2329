import { AGENT_CAPABILITY, encodeCapabilityLevel } from '@drover/protocol'
import {
  generateEncryptionKeyPair,
  generateSigningPair,
  hostIdOf,
  signingKeyFromSeed,
  toVerifyKey,
  type SigningKey,
  type VerifyKey,
} from '@drover/protocol/node'
import type { HelloFacts } from '@drover/protocol/wire'

/** A test host's keys, and what it reports about itself in the handshake. */
export type TestHost = {
  node: SigningKey
  sealPub: Uint8Array
  sealSecret: Uint8Array
  nodeId: string
  facts: HelloFacts
}

/** Creates a test host with new keys. The same `keySeed` gives the same host ID. */
export const createTestHost = (
  facts: Partial<HelloFacts> = {},
  keySeed = generateSigningPair().secret,
): TestHost => {
  const node = signingKeyFromSeed(keySeed)
  const seal = generateEncryptionKeyPair()
  return {
    node,
    sealPub: seal.publicKey,
    sealSecret: seal.secret,
    nodeId: hostIdOf(node.publicKey),
    facts: { ...DEFAULT_HELLO_FACTS, takes: [encodeCapabilityLevel(AGENT_CAPABILITY)], ...facts },
  }
}

/** Returns the public key of a signing key. Throws if the key is weak. */
export const verifyKeyOf = (key: SigningKey): VerifyKey => {
  const found = toVerifyKey(key.publicKey)
  if (found === null) throw new Error('weak key in a test')
  return found
}

/** What a new host with no history or machine identifiers reports about itself in the handshake. */
export const DEFAULT_HELLO_FACTS: HelloFacts = {
  agentVersion: '0.1.0',
  bundleSha256: null,
  policyDigest: null,
  bootId: '00000000-0000-4000-8000-000000000001',
  bootCount: 1,
  journalHead: { count: 0, hash: null },
  maxEpochSeen: 0,
  sealSerial: 1,
  successionSerial: 0,
  machine: { machineId: null, productUuid: null, macs: null },
  hostname: 'host-1',
}
