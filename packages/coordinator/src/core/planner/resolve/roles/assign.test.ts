import { type HostView, type PlannerInput, formatMessage } from '@drover/protocol'
import { deepFreeze } from '@drover/test/kit/builders/deep-freeze.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { codeAndArgs } from '@drover/test/kit/code-and-args.ts'
import { describe, expect, it } from 'vitest'
import { resolveConfig, type ResolveResult } from '../resolve-config.ts'

const worker = { role: 'worker' }
const one = buildHost({ name: 'one' })
const two = buildHost({ name: 'two', ip: '10.0.0.12', labels: worker })

const findingsOf = ({ findings }: ResolveResult): readonly string[] =>
  findings.map(({ level, said: text }) => `${level} ${formatMessage(text)}`)
const codesOf = ({ findings }: ResolveResult): readonly string[] =>
  findings.map(({ level, said }) => `${level} ${codeAndArgs(said)}`)
const rolesOf = ({ resolved }: ResolveResult, names: readonly string[]): readonly (string | undefined)[] =>
  names.map((name) => resolved.roles[hostIdOf(name)])

describe('assignRoles', () => {
  it('assigns roles from names and labels without mutating the input', () => {
    const result = buildPlannerInput({ hosts: deepFreeze([one, two]), spec: deepFreeze(buildSpec()) })
    expect(result.findings).toEqual([])
    expect(rolesOf(result, ['one', 'two'])).toEqual(['server', 'agent'])
    expect(result.resolved.seed).toBe(hostIdOf('one'))
  })

  it("reports a named host that doesn't exist", () => {
    const result = buildPlannerInput({ hosts: [one], spec: buildSpec({ servers: { names: ['nobody'] } }) })
    expect(codesOf(result)).toEqual(['fatal finding.unknown-host host=nobody'])
  })

  const ungraded = buildSpec({ servers: { count: 1 } })
  const agentOnly = buildHost({
    name: 'big',
    labels: worker,
    mayBe: 'agent',
    measured: { memoryMb: 999_999 },
  })
  const serverOnly = buildHost({ name: 'two', ip: '10.0.0.12', labels: worker, mayBe: 'server' })

  it('gives a host only a role that its join token allows', () => {
    const result = buildPlannerInput({ hosts: [agentOnly, serverOnly], spec: ungraded })
    expect(rolesOf(result, ['big', 'two'])).toEqual(['agent', 'server'])
    expect([findingsOf(result), result.runnersUp]).toEqual([[], []])
  })

  it('a selected host whose join token forbids the role is skipped, with an informational finding', () => {
    const result = buildPlannerInput({ hosts: [one, agentOnly, serverOnly], spec: buildSpec() })
    expect(rolesOf(result, ['one', 'big', 'two'])).toEqual(['server', 'agent', undefined])
    expect(findingsOf(result)).toEqual([
      'note the join command of two only allows the role server, not agent',
    ])
    const none = buildPlannerInput({
      hosts: [agentOnly],
      spec: buildSpec({ servers: { count: 1, select: worker }, agents: undefined }),
    })
    expect(findingsOf(none)).toEqual([
      'note the join command of big only allows the role agent, not server',
      expect.stringMatching(/^fatal not enough hosts can become servers/),
    ])
  })

  it('rejects a named host whose join token forbids the role, unless it already has that role', () => {
    const spec = buildSpec({ servers: { names: ['big'] }, agents: { names: ['two'] } })
    const result = buildPlannerInput({ hosts: [agentOnly, serverOnly], spec })
    expect(result.resolved.roles).toEqual({})
    expect(findingsOf(result)).toEqual([
      'fatal the join command of big only allows the role agent, not server',
      'fatal the join command of two only allows the role server, not agent',
    ])
    const previous = buildPlannerInput({
      hosts: [buildHost({ name: 'big' })],
      spec: buildSpec({ servers: { names: ['big'] } }),
    }).resolved
    const claim = { cluster: 'home', incarnation: 1, seed: previous.seed } as never
    const kept = buildPlannerInput({
      hosts: [{ ...agentOnly, own: buildHost({ name: 'big', facts: { claim } }).own }],
      spec: buildSpec({ servers: { names: ['big'] } }),
      previous,
    })
    expect([rolesOf(kept, ['big']), findingsOf(kept)]).toEqual([['server'], []])
  })

  it.each<[string, Partial<Parameters<typeof buildHost>[0]>]>([
    ['more memory', { measured: { memoryMb: 32_768 } }],
    ['more CPUs', { measured: { cpus: 16 } }],
    ['a quicker disk than one that is slow', {}],
  ])('the host with %s is preferred as a server', (what, better) => {
    const rest = what.startsWith('a quicker') ? { measured: { fsyncP99Us: 90_000, memoryMb: 64_000 } } : {}
    const result = buildPlannerInput({
      hosts: [buildHost({ name: 'aaa', ...rest }), buildHost({ name: 'bbb', ip: '10.0.0.12', ...better })],
      spec: ungraded,
    })
    expect(rolesOf(result, ['aaa', 'bbb'])).toEqual([undefined, 'server'])
    expect(result.runnersUp.map(formatMessage)).toEqual([
      expect.stringMatching(/^aaa wasn't chosen as a server: /),
    ])
  })

  it('ranks an unmeasured disk below a fast one and above a slow one', () => {
    const unmeasured = buildHost({ name: 'bbb', ip: '10.0.0.12', measured: { fsyncP99Us: null } })
    const slow = buildHost({ name: 'aaa', measured: { fsyncP99Us: 50_000 } })
    expect(rolesOf(buildPlannerInput({ hosts: [slow, unmeasured], spec: ungraded }), ['bbb'])).toEqual([
      'server',
    ])
    expect(
      rolesOf(
        buildPlannerInput({
          hosts: [unmeasured, buildHost({ name: 'ccc', ip: '10.0.0.13' })],
          spec: ungraded,
        }),
        ['ccc'],
      ),
    ).toEqual(['server'])
  })

  it("a host is the last choice as a server if it is selected as an agent or couldn't start k3s", () => {
    const big = buildHost({ name: 'big', labels: worker, measured: { memoryMb: 999_999 } })
    const taken = buildHost({
      name: 'taken',
      ip: '10.0.0.12',
      measured: { memoryMb: 99_999, usedPorts: ['tcp/6443 (nginx)'] },
    })
    const small = buildHost({ name: 'small', ip: '10.0.0.13', measured: { memoryMb: 1_000, cpus: 1 } })
    expect(
      rolesOf(buildPlannerInput({ hosts: [big, taken, small], spec: ungraded }), ['big', 'taken', 'small']),
    ).toEqual(['agent', undefined, 'server'])
  })

  it('among hosts with equal hardware, the server is chosen alphabetically', () => {
    const pair = [buildHost({ name: 'bbb', ip: '10.0.0.12' }), buildHost({ name: 'aaa' })]
    expect(rolesOf(buildPlannerInput({ hosts: pair, spec: ungraded }), ['aaa'])).toEqual(['server'])
  })

  it('spreads servers across failure domains', () => {
    const at = (name: string, site: string, index: number): HostView =>
      buildHost({ name, ip: `10.0.0.${index}`, labels: { site } })
    const hosts = [
      at('a1', 'a', 11),
      at('a2', 'a', 12),
      at('a3', 'a', 13),
      at('b1', 'b', 14),
      at('c1', 'c', 15),
    ]
    const result = buildPlannerInput({
      hosts,
      spec: buildSpec({ servers: { count: 3, spread: 'site' }, apiEndpoint: 'k3s.example.org' }),
    })
    expect(rolesOf(result, ['a1', 'a2', 'a3', 'b1', 'c1'])).toEqual([
      'server',
      undefined,
      undefined,
      'server',
      'server',
    ])
    expect(findingsOf(result)).toEqual([])
  })

  it('a multi-server spec without apiEndpoint gets a one-time note that plain kubeconfigs use one server', () => {
    const spec = buildSpec({ servers: { names: ['one', 'two', 'three'] } })
    const hosts = ['one', 'two', 'three'].map((name, index) =>
      buildHost({ name, ip: `10.0.0.${String(11 + index)}` }),
    )
    const noted = 'note finding.endpoint cluster=home endpoint=10.0.0.11 host=one'
    const result = buildPlannerInput({ hosts, spec })
    expect(codesOf(result)).toContain(noted)
    expect(codesOf(buildPlannerInput({ hosts, spec, previous: result.input.resolved }))).not.toContain(noted)
    expect(
      codesOf(
        buildPlannerInput({ hosts: hosts.slice(0, 1), spec: buildSpec({ servers: { names: ['one'] } }) }),
      ),
    ).not.toContain(noted)
  })

  describe('the first server', () => {
    const names = ['one', 'two', 'three']
    const hosts = names.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
    const without = buildSpec({ servers: { names: ['three', 'two'] } })
    const { input } = buildPlannerInput({ hosts, spec: buildSpec({ servers: { names } }) })
    const seedOf = (view: PlannerInput['view']): readonly unknown[] => {
      const { resolved } = resolveConfig({
        ...input,
        view,
        spec: without,
        artifacts: {},
        incarnation: 1,
        previous: input.resolved,
      })
      return [view.hosts[resolved.seed]?.name, resolved.incarnation, resolved.apiEndpoint]
    }

    it('when the first server leaves, the next voter becomes first server and API endpoint', () => {
      const running = convergedPlannerInput(input)
      expect(seedOf(running.view)).toEqual(['three', 1, '10.0.0.13'])
      expect(seedOf(withFacts(running, { [hostIdOf('three')]: { etcd: 'unhealthy' } }).view)).toEqual([
        'two',
        1,
        '10.0.0.12',
      ])
    })

    it('a leaving first server stays the first server while no other server is voting', () => {
      const silent = withFacts(convergedPlannerInput(input), {
        [hostIdOf('three')]: { etcd: 'unhealthy' },
        [hostIdOf('two')]: { etcd: 'none' },
      })
      expect(seedOf(silent.view)[0]).toBe('one')
    })

    it('never keeps a first server that is no longer a member', () => {
      const view = {
        ...input.view,
        hosts: {
          [hostIdOf('one')]: buildHost({ name: 'one' }),
          [hostIdOf('four')]: buildHost({ name: 'four', ip: '10.0.0.14' }),
        },
      }
      const { resolved } = resolveConfig({
        ...input,
        view,
        spec: buildSpec({ servers: { names: ['four'] } }),
        artifacts: {},
        incarnation: 1,
        previous: input.resolved,
      })
      expect([resolved.seed, resolved.incarnation]).toEqual([hostIdOf('four'), 2])
    })

    it('if k3s never started, dropping the first server picks a new one and bumps the incarnation', () => {
      const claim = { cluster: input.spec.cluster, incarnation: 1, seed: hostIdOf('one') }
      expect(
        seedOf(withFacts(input, { [hostIdOf('one')]: { claim }, [hostIdOf('two')]: { claim } }).view).slice(
          0,
          2,
        ),
      ).toEqual(['two', 2])
    })
  })

  it('rejects an even number of servers unless the spec gives a reason', () => {
    const names = ['one', 'two']
    expect(
      codesOf(buildPlannerInput({ hosts: [one, two], spec: buildSpec({ servers: { names } }) })),
    ).toContain('fatal finding.even count=2 less=1 quorum=2 tolerates=0')
    expect(
      codesOf(
        buildPlannerInput({
          hosts: [one, two],
          spec: buildSpec({ servers: { names, accept: { even: 'a third one comes' } } }),
        }),
      ),
    ).toContain('note finding.even.meant count=2 less=1 quorum=2 tolerates=0 why=a third one comes')
  })

  it('chooses servers by selector, and reports when too few hosts match', () => {
    const spec = buildSpec({ servers: { select: { role: 'server' } } })
    const result = buildPlannerInput({
      hosts: [one, buildHost({ name: 'three', ip: '10.0.0.13', labels: { role: 'server' } })],
      spec,
    })
    expect(rolesOf(result, ['one', 'three'])).toEqual([undefined, 'server'])
    expect(result.resolved.why.map(codeAndArgs)).toContain(
      'role.selected host=three role=server selector=role=server',
    )
    expect(findingsOf(buildPlannerInput({ hosts: [one], spec }))).toEqual([
      'fatal not enough hosts can become servers: 0 of 1 found (selector: role=server); nearest: one (without the label role=server)',
    ])
    expect(findingsOf(buildPlannerInput({ hosts: [], spec: ungraded }))).toEqual([
      'fatal not enough hosts can become servers: 0 of 1 found (selector: any host), and there are no other hosts',
    ])
  })

  it('treats an empty selector as matching any host', () => {
    const result = buildPlannerInput({
      hosts: [one, buildHost({ name: 'x', ip: '10.0.0.12' })],
      spec: buildSpec({ agents: { select: {} } }),
    })
    expect(rolesOf(result, ['x'])).toEqual(['agent'])
    expect(result.resolved.why.map(codeAndArgs)).toContain(
      'role.selected host=x role=agent selector=any host',
    )
  })

  it.each<[string, HostView, string]>([
    [
      "another cluster's",
      buildHost({ name: 'two', labels: worker, cluster: 'shop' }),
      'note two belongs to cluster shop',
    ],
    ['not let in yet', buildHost({ name: 'two', labels: worker, state: 'pending' }), 'note two is pending'],
    [
      'of old inventory',
      { ...two, measured: { ...two.measured, seenAt: -900_001 } as never },
      "note two hasn't sent a recent inventory, so it isn't in this plan",
    ],
  ])('a host that matches the agent selector gets no role if it is %s', (_what, host, finding) => {
    const result = buildPlannerInput({ hosts: [one, host] })
    expect(rolesOf(result, ['two'])).toEqual([undefined])
    expect(findingsOf(result)).toEqual([finding])
  })
})
