import { generateToken, tokenSigningKey } from '@drover/protocol/node'
import { insertJoinToken } from '../../../packages/coordinator/src/store/auth/join-tokens.ts'
import type { TestCoordinator } from './coordinator.ts'

/** Restricts the role and cluster of a host that enrols with the token. */
export type JoinTokenLimits = { readonly role?: 'server' | 'agent'; readonly cluster?: string }

/** Stores a single-use join token and returns its ID. */
export const createTestJoinToken = async (
  coordinator: TestCoordinator,
  labels: Readonly<Record<string, string>>,
  limits: JoinTokenLimits,
): Promise<string> => {
  const { context, clock } = coordinator
  const token = generateToken('join')
  // A test may have set the system clock ahead.
  const now = Math.max(clock.now(), clock.wallTime())
  await coordinator.token('operator', { expiresAt: now + 86_400_000 })
  await insertJoinToken(context.db, {
    id: token.id,
    publicKey: tokenSigningKey(token).publicKey,
    usesLeft: 1,
    role: limits.role ?? 'any',
    cluster: limits.cluster ?? null,
    cidrs: [],
    labels,
    approve: 'auto',
    replaces: null,
    createdBy: 'operator-person',
    createdAt: clock.now(),
    expiresAt: now + 60_000,
    revokedAt: null,
  })
  return token.id
}
