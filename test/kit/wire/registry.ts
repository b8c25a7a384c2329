import {
  hostIdOf,
  generateToken,
  tokenSigningKey,
  type AdmissionPolicy,
  type AdmissionDecision,
  type TokenParts,
} from '@drover/protocol/node'

/** An in-memory registry of join tokens and enrolled hosts, which replaces the database in wire tests. */
export type TestRegistry = {
  decide: AdmissionPolicy
  token: (uses?: number) => TokenParts
  revoke: (nodeId: string) => void
  forget: (nodeId: string) => void
  enrolled: Map<string, AdmissionDecision>
  asked: { tokenKey: number; enrol: number; resume: number }
}

export const createTestRegistry = (): TestRegistry => {
  const tokens = new Map<string, { token: TokenParts; uses: number }>()
  const enrolled = new Map<string, AdmissionDecision>()
  const asked = { tokenKey: 0, enrol: 0, resume: 0 }
  const decide: AdmissionPolicy = {
    tokenKey: async (id) => {
      asked.tokenKey += 1
      const entry = tokens.get(id)
      return Promise.resolve(entry === undefined ? null : tokenSigningKey(entry.token).publicKey)
    },
    enrol: async ({ nodePub, tokenId }) => {
      asked.enrol += 1
      const nodeId = hostIdOf(nodePub)
      const known = enrolled.get(nodeId)
      if (known !== undefined) return Promise.resolve(known)
      const entry = tokens.get(tokenId)
      if (entry === undefined || entry.uses === 0)
        return Promise.resolve({ ok: false, code: 'token-refused', retryAfterMs: 1 })
      entry.uses -= 1
      const decision: AdmissionDecision = {
        ok: true,
        nodeId,
        state: 'active',
        serial: 1,
        enrolledAt: 1_700_000_000_000,
      }
      enrolled.set(nodeId, decision)
      return Promise.resolve(decision)
    },
    resume: async ({ nodePub, claimed }) => {
      asked.resume += 1
      const nodeId = hostIdOf(nodePub)
      const known = enrolled.get(nodeId)
      if (known !== undefined) return Promise.resolve(known)
      if (claimed === null) return Promise.resolve({ ok: false, code: 'unknown-node', retryAfterMs: 1 })
      const again: AdmissionDecision = {
        ok: true,
        nodeId: claimed.nodeId,
        state: 'active',
        serial: claimed.serial,
        enrolledAt: claimed.at,
      }
      enrolled.set(nodeId, again)
      return Promise.resolve(again)
    },
  }
  return {
    decide,
    enrolled,
    asked,
    token: (uses = 1) => {
      const token = generateToken('join')
      tokens.set(token.id, { token, uses })
      return token
    },
    revoke: (nodeId) => {
      enrolled.set(nodeId, { ok: false, code: 'revoked', retryAfterMs: 0 })
    },
    forget: (nodeId) => {
      enrolled.delete(nodeId)
    },
  }
}
