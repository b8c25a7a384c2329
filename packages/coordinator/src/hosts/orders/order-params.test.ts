import { ClusterNameSchema, createMessage, CAPABILITY_FLOOR } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { unstartedServerFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { makeAction } from '../../core/planner/actions/action.ts'
import { startK3sAction } from '../../core/planner/actions/start-action.ts'
import { firstServerOf } from '../../core/planner/cluster-state/members.ts'
import { planRound } from '../../core/planner/plan-round.ts'
import { buildOrderParams } from './create-order.ts'

const CONTEXT = { resolved: null, ca: null, capability: CAPABILITY_FLOOR }
const CA = 'a'.repeat(64)
const NAMES = ['one', 'two']
const hosts = NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const spec = buildSpec({ servers: { names: ['one'] }, agents: { names: ['two'] } })
const bare = buildPlannerInput({ hosts, spec }).input
const resolved = convergedPlannerInput(bare)

/** Lists the CA hash that each of the planner's next steps would be sent with. */
const caPerOrder = (input: typeof bare, ca: string | null): readonly string[] =>
  planRound(input).actions.map((action) => {
    const params = buildOrderParams(action, { resolved: null, ca, capability: CAPABILITY_FLOOR }) as {
      readonly ca?: string
    }
    return `${action.kind} ${input.view.hosts[action.host]?.name ?? ''}: ${params.ca ?? '-'}`
  })

it('sends the CA to a joining host when it starts, but not to the first server', () => {
  const joins = withFacts(resolved, { [hostIdOf('two')]: unstartedServerFacts(resolved, hostIdOf('two')) })
  const agent = { role: 'agent', state: 'stopped', wasActive: false, current: false, incarnation: 1 } as const
  const input = withFacts(joins, { [hostIdOf('two')]: { k3s: agent } })
  expect(caPerOrder(input, CA)).toEqual([`k3s.start two: ${CA}`])
  expect(caPerOrder(input, null)).toEqual(['k3s.start two: -'])
  const first = withFacts(resolved, { [hostIdOf('one')]: { config: null, k3s: null } }, 'down')
  expect(caPerOrder(first, CA)).toContain('k3s.config one: -')
})

it('sends the CA with the config of a host that joins through another host', () => {
  const lost = withFacts(resolved, { [hostIdOf('two')]: { config: null } })
  expect(caPerOrder(lost, CA)).toEqual([`k3s.config two: ${CA}`])
})

it('sends the CA to adopted hosts, except the server that reports the tokens', () => {
  const one = hostIdOf('one')
  const two = hostIdOf('two')
  const claim = { cluster: ClusterNameSchema.parse('home'), incarnation: 1, seed: one }
  const runs = { version: 'v1.36.2+k3s1', sha256: 'b'.repeat(64), datastore: 'sqlite' } as const
  const adopted = (tells: boolean): unknown => {
    const params = { role: tells ? 'server' : 'agent', claim, config: {}, kept: {}, ...runs, tells } as const
    const action = makeAction(['k3s.adopt', tells ? one : two], params, createMessage('why.adopt'))
    return buildOrderParams(action, { resolved: null, ca: CA, capability: CAPABILITY_FLOOR })
  }
  expect(adopted(false)).toMatchObject({ ca: CA })
  expect(adopted(true)).not.toHaveProperty('ca')
})

it('k3s.start tells an agent node the revision of the server settings, if its Drover agent supports it', () => {
  const changed = { ...resolved, resolved: { ...resolved.resolved, shared: 2 } }
  const { k3s } = resolved.view.hosts[hostIdOf('two')]?.own ?? {}
  const input = k3s ? withFacts(changed, { [hostIdOf('two')]: { k3s: { ...k3s, shared: 1 } } }) : changed
  const [restart] = planRound(input).actions
  expect(restart?.kind).toBe('k3s.start')
  expect(buildOrderParams(restart, CONTEXT)).toMatchObject({ shared: 2 })
  expect(planRound(changed).actions).toEqual([])
})

it('k3s.start asks for new certificates after their rotation', () => {
  const rotated = { ...resolved, resolved: { ...resolved.resolved, rotated: { certificates: 1 } } }
  const seed = firstServerOf(rotated)
  if (seed === undefined) throw new Error('there is no server')
  const restart = startK3sAction(rotated, seed, true)
  expect(buildOrderParams(restart, CONTEXT)).toMatchObject({ certificates: 1 })
})

it('k3s.config includes token revision numbers', () => {
  const rotated = { ...resolved, resolved: { ...resolved.resolved, rotated: { 'agent-token': 2 } } }
  const bareHost = withFacts(rotated, { [hostIdOf('two')]: { config: null } })
  const [config] = planRound(bareHost).actions
  if (config?.kind !== 'k3s.config') throw new Error('no settings are written')
  expect(buildOrderParams(config, CONTEXT)).toMatchObject({ held: { 'agent-token': 2 } })
})
