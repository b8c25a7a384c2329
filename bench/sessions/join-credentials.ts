import {
  parsePublicKey,
  parseToken,
  type TokenParts,
  type VerifyKey,
  toVerifyKey,
} from '@drover/protocol/node'
import type { CoordinatorEndpoint } from './messages.ts'

type JoinCredentials = {
  readonly place: CoordinatorEndpoint
  readonly coordinator: VerifyKey
  readonly token: TokenParts
}

export const parseCredentials = (endpoint: CoordinatorEndpoint): JoinCredentials => {
  const key = parsePublicKey(endpoint.key)
  const coordinator = key === null ? null : toVerifyKey(key)
  const read = parseToken('join', endpoint.token)
  if (coordinator === null || !read.ok)
    throw new Error('the coordinator of the bench gave no good key or token')
  return { place: endpoint, coordinator, token: read.token }
}
