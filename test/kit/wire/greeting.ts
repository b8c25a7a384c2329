import type { HelloFacts } from '@drover/protocol/wire'
import type { AuthenticatedHello } from '@drover/protocol/node'
import type { TestHost } from './identity.ts'

/**
 * Overrides for the host's source address, its wall clock (ms), and what it reports about itself in the
 * handshake.
 */
type GreetingOptions = { readonly from?: string; readonly wallTime?: number; readonly facts?: HelloFacts }

/**
 * Builds the handshake HELLO of a connecting host, as the coordinator sees it before deciding whether to
 * admit the host.
 */
export const buildAuthenticatedHello = (
  { node, sealPub, facts: own }: TestHost,
  { from = '10.0.0.11', wallTime = 0, facts = own }: GreetingOptions = {},
): AuthenticatedHello => ({
  nodePub: node.publicKey,
  sealPub,
  remoteAddress: from,
  body: {
    ...facts,
    versions: [1],
    minVersion: 1,
    coordinatorPinned: '',
    tlsPin: '',
    enrolment: null,
    wallTime,
  },
})
