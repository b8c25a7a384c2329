import type { RelayTarget } from '@drover/protocol/wire'
import { requireHost } from '../../fleet/state/host-name.ts'
import { openStream } from '../../hosts/queries/open-stream.ts'
import type { Handler, Handlers } from '../types.ts'
import { ownToken } from './helpers/lookups.ts'

const streamHandler =
  (target: RelayTarget): Handler<'relay.api'> & Handler<'relay.ssh'> =>
  async (context, { params, principal }) => {
    const host = requireHost(context.state, params.name)
    return { ticket: await openStream(context, { host, target, token: ownToken(principal) }) }
  }

export const relayHandlers: Handlers<'relay'> = {
  'relay.api': streamHandler('api'),
  'relay.ssh': streamHandler('ssh'),
}
