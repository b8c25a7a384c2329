import {
  type Action,
  type PlanInput,
  type RequestOf,
  type Rule,
  type RuleResult,
  say,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { isApiUp, speakerOf } from '../servers/api-up.ts'
import { apiUrl } from '../servers/api-url.ts'
import { type Member, membersOf, seedOf } from '../servers/members.ts'
import { isAnswered, isOfKind } from '../requests.ts'
import { ruleResult } from './rule-result.ts'
import { waitApi, waitReach } from '../waits/wait.ts'

type Asked = RequestOf<'kubeconfig'>

const read = (input: PlanInput, server: Member, request: Asked): Action => {
  const { apiEndpoint, node } = input.settled
  const named = request.params.server === undefined ? undefined : node[server.id]?.ip
  const params = {
    request: request.id,
    server: apiUrl(named ?? apiEndpoint),
    context: input.spec.cluster,
  }
  return makeAction(['kubeconfig.read', server.id], params, say('why.kubeconfig', { who: request.askedBy }))
}

/**
 * Reads from the requested server. By default it uses the first server, or another one if that is
 * unreachable.
 */
const serve = (input: PlanInput, seed: Member, request: Asked): RuleResult => {
  const wanted = request.params.server
  const server =
    wanted === undefined ? speakerOf(input, seed) : membersOf(input, 'server').find(({ id }) => id === wanted)
  if (server === undefined) return { kind: 'done' }
  const unreached = waitReach(input, server)
  if (unreached !== null) return ruleResult([], [unreached])
  return isApiUp(input) ? ruleResult([read(input, server, request)], []) : ruleResult([], [waitApi(server)])
}

/** Reads the kubeconfig for each open request, once the API answers. */
export const serveKubeconfig: Rule = {
  independent: true,
  decide: (input) => {
    const wanted = input.requests
      .filter(isOfKind('kubeconfig'))
      .filter((request) => request.state === 'open' && !isAnswered(input, request))
    const seed = seedOf(input)
    if (wanted.length === 0 || seed === undefined) return { kind: 'done' }
    const all = wanted.map((request) => serve(input, seed, request))
    return ruleResult(
      all.flatMap((result) => (result.kind === 'act' ? result.actions : [])),
      all.flatMap((result) => (result.kind === 'done' ? [] : result.waits)),
    )
  },
}
