import { describe, expect, it } from 'vitest'
import { evaluatePolicy, type PolicyFile, parseHostPolicy, relayPortOf } from './policy.ts'

const NONE: PolicyFile = { is: 'none' }
const start = { kind: 'k3s.start', class: 'disrupt', veto: false } as const
const read = { kind: 'kubeconfig.read', class: 'observe', veto: false } as const

describe('parseHostPolicy', () => {
  it.each([
    ['nothing', undefined],
    ['another version', { version: 2 }],
    ['an unknown key', { version: 1, deny_type: [] }],
    ['a list that is a text', { version: 1, deny_types: 'k3s.start' }],
    ['a step that does not exist', { version: 1, deny_types: ['k3s.strat'] }],
    ['a step that does not exist among the allowed', { version: 1, allow_types: ['k3s.strat'] }],
    ['an option that does not exist', { version: 1, deny_options: ['dokcer'] }],
    ['a class that does not exist', { version: 1, classes: { destructive: 'deny' } }],
  ])('parseHostPolicy marks the policy file as broken when given %s', (_name, value) => {
    expect(parseHostPolicy(value).is).toBe('broken')
  })

  it('the error for a policy file with an unknown step kind names that kind', () => {
    expect(parseHostPolicy({ version: 1, deny_types: ['k3s.strat'] })).toEqual({
      is: 'broken',
      why: 'there is no step called k3s.strat',
    })
  })

  it('a policy may still name a step that has been removed', () =>
    expect(parseHostPolicy({ version: 1, deny_types: ['k3s.repair-settings'] }).is).toBe('policy'))
})

describe('evaluatePolicy', () => {
  it.each(['packages.add', 'packages.install'])("denying %s denies the spec's packages", (denied) => {
    const file = parseHostPolicy({ version: 1, deny_types: [denied] })
    expect(evaluatePolicy({ kind: 'packages.add', class: 'prepare', veto: false, file })?.message).toContain(
      denied,
    )
  })

  it('allows a step when there is no policy file', () => {
    expect(evaluatePolicy({ ...start, file: NONE })).toBeNull()
  })

  it.each([
    ['deny_types', { version: 1, deny_types: ['k3s.start'] }],
    ['allow_types that lack it', { version: 1, allow_types: ['k3s.config'] }],
    ['its class', { version: 1, classes: { disrupt: 'deny' } }],
    ["a consent level that isn't supported", { version: 1, classes: { disrupt: 'confirm' } }],
    ['a value that does not exist', { version: 1, classes: { disrupt: 'alow' } }],
  ])("the host's policy denies the k3s.start step because of %s", (_name, policy) => {
    expect(evaluatePolicy({ ...start, file: parseHostPolicy(policy) })?.code).toBe('order.policy')
  })

  it('allows a step when the policy only denies other steps', () => {
    expect(
      evaluatePolicy({
        ...start,
        file: parseHostPolicy({
          version: 1,
          deny_types: ['k3s.uninstall'],
          classes: { disrupt: 'allow', destroy: 'deny' },
        }),
      }),
    ).toBeNull()
  })

  it('only read-only steps may run while the file /etc/drover/VETO exists', () => {
    expect(evaluatePolicy({ ...start, veto: true, file: NONE })?.code).toBe('order.veto')
    expect(evaluatePolicy({ ...read, veto: true, file: NONE })).toBeNull()
  })

  it('allows only read-only steps while the policy file is broken', () => {
    const file: PolicyFile = { is: 'broken', why: 'line 3: syntax' }
    expect(evaluatePolicy({ ...start, file })).toEqual({
      code: 'order.policy',
      message: "/etc/drover/policy.json can't be trusted: line 3: syntax",
    })
    expect(evaluatePolicy({ ...read, file })).toBeNull()
  })
})

it.each([
  [{ version: 1 }, 6443, null],
  [{ version: 1, relay: { ssh: true } }, 6443, 22],
  [{ version: 1, relay: { api: false, ssh: true, ssh_port: 2222 } }, null, 2222],
  [{ version: 1, relay: { ssh: 'yes' } }, null, null],
])('the policy %j gives the relay the API port %s and the ssh port %s', (policy, api, ssh) => {
  const ports = (['api', 'ssh'] as const).map((target) =>
    relayPortOf(target, { file: parseHostPolicy(policy), veto: false }),
  )
  expect(ports.map((one) => ('port' in one ? one.port : null))).toEqual([api, ssh])
})
