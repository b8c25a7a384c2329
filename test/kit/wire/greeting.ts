import type { HelloFacts } from '@drover/protocol/wire'
import type { Greeting } from '@drover/protocol/node'
import type { TestHost } from './identity.ts'

/** Where a host greets from, when by its own clock (ms), and what it says of itself where that changed. */
type Said = { readonly from?: string; readonly wallTime?: number; readonly facts?: HelloFacts }

/** What a host says when it dials in, before a coordinator has decided about it. */
export const greetingOf = (
  { node, sealPub, facts: own }: TestHost,
  { from = '10.0.0.11', wallTime = 0, facts = own }: Said = {},
): Greeting => ({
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
