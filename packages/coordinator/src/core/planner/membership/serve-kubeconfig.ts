import {
  type Action,
  createMessage,
  type PlannerInput,
  type RequestOfKind,
  type Rule,
  type RuleResult,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp, preferredServerOf } from '../cluster-state/servers.ts'
import { apiUrl } from '../../api-url.ts'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { isKubeconfigRead, openRequestsOf } from '../requests.ts'
import { mergeResults, decideForMember } from '../actions/rule-results.ts'
import { waitForApi } from '../waits/wait.ts'

type KubeconfigRequest = RequestOfKind<'kubeconfig'>

const read = (input: PlannerInput, server: Member, request: KubeconfigRequest): Action => {
  const { apiEndpoint, node } = input.resolved
  const named = request.params.server === undefined ? undefined : node[server.id]?.ip
  const params = {
    request: request.id,
    server: apiUrl(named ?? apiEndpoint),
    context: input.spec.cluster,
  }
  return makeAction(
    ['kubeconfig.read', server.id],
    params,
    createMessage('why.kubeconfig', { who: request.askedBy }),
  )
}

/**
 * Reads from the requested server. By default it uses the first server, or another one if that is
 * unreachable.
 */
const serve = (input: PlannerInput, firstServer: Member, request: KubeconfigRequest): RuleResult => {
  const wanted = request.params.server
  const server =
    wanted === undefined
      ? preferredServerOf(input, firstServer)
      : membersOf(input, 'server').find(({ id }) => id === wanted)
  if (server === undefined) return { kind: 'done' }
  return decideForMember(input, server, isApiUp(input) ? read(input, server, request) : waitForApi(server))
}

/** Reads the kubeconfig for each open request, once the API answers. */
export const serveKubeconfig: Rule = {
  independent: true,
  decide: (input) => {
    const wanted = openRequestsOf(input, 'kubeconfig').filter((one) => !isKubeconfigRead(input, one))
    const firstServer = firstServerOf(input)
    if (wanted.length === 0 || firstServer === undefined) return { kind: 'done' }
    return mergeResults(wanted.map((request) => serve(input, firstServer, request)))
  },
}
