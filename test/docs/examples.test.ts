import { describe, expect, it } from 'vitest'
import { type ClusterSpec, ClusterSpecSchema, type HostView, formatMessage } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { parse } from 'yaml'
import { buildPlan } from '../../packages/coordinator/src/core/reconciler/build-plan.ts'
import { buildHost, type TestHostSpec } from '../kit/builders/host.ts'
import { buildPlannerInput } from '../kit/builders/planner-input.ts'
import { codeBlocksOf, globRepoFiles, readPage, readPages } from './pages.ts'

/** Returns a name for each server that the spec requires. */
const serversFor = ({ servers }: ClusterSpec): readonly string[] =>
  servers.names ?? Array.from({ length: servers.count }, (_, at) => `server-${String(at)}`)

/** Returns the first three octets of the spec's node network. */
const lanOf = ({ network, vip }: ClusterSpec): string =>
  /^\d+\.\d+\.\d+/.exec(vip?.address ?? network.node ?? '')?.[0] ?? '10.0.0'

/** Gives a host one NIC for each network in the spec. */
const nicsFor = (spec: ClusterSpec, at: number): Pick<TestHostSpec, 'measured'> => {
  const networks = [lanOf(spec), spec.network.external?.replace(/\.0\/.*$/, '')]
  const named = /^[a-z]/.test(spec.network.node ?? '') ? spec.network.node : undefined
  const addresses = networks.flatMap((network, index) =>
    network === undefined
      ? []
      : [
          {
            iface: named ?? `eth${String(index)}`,
            ip: `${network}.${String(11 + at)}`,
            prefix: 24,
            dynamic: false,
          },
        ],
  )
  return { measured: { addresses } }
}

/** Builds the hosts that the spec requires, in its network and with labels that match its selectors. */
const hostsFor = (spec: ClusterSpec): readonly HostView[] => {
  const { names = [], select } = spec.agents ?? {}
  const workers = select === undefined ? [] : ['worker-0', 'worker-1']
  return [...serversFor(spec), ...names, ...workers].map((name, at) =>
    buildHost({
      name,
      ip: `${lanOf(spec)}.${String(11 + at)}`,
      ...nicsFor(spec, at),
      labels: (workers.includes(name) ? select : spec.servers.select) ?? {},
    }),
  )
}

describe.each(globRepoFiles('deploy/examples/*.yaml'))('example spec %s', (path) => {
  const parsed = parseSpec(readPage(path).text)

  it('the example spec parses without errors', () => {
    expect(parsed.faults).toEqual([])
  })

  it('the example spec has the protections of the spec that `drover up` writes', () => {
    expect(parsed.spec).toMatchObject({
      workloadFailover: true,
      volumeBackups: {},
      applicationHealth: {},
      reserveMemory: true,
      shutdownGraceSeconds: 60,
      network: { followAddresses: true },
    })
  })

  it('the example spec produces a plan that starts k3s, with no warnings or errors', () => {
    if (parsed.spec === null) throw new Error('it does not parse')
    const { input, ...chosen } = buildPlannerInput({ hosts: hostsFor(parsed.spec), spec: parsed.spec })
    const plan = buildPlan(input, chosen)
    expect(
      plan.findings
        .filter(({ level }) => level !== 'note')
        .map(({ said: message }) => formatMessage(message)),
    ).toEqual([])
    expect(plan.phases.flatMap((phase) => phase.lines.map(({ action }) => action.kind)).toSorted()).toContain(
      'k3s.start',
    )
  })
})

describe('spec snippets in the docs', () => {
  const pieces = readPages()
    .flatMap(codeBlocksOf)
    .filter((block) => block.info === 'yaml')
    .map((block) => [`${block.page}:${String(block.line)}`, block.body.join('\n')] as const)

  it.each(pieces)('the YAML snippet in the docs at %s matches the spec schema', (_at, text) => {
    const fullSpec = {
      cluster: 'home',
      k3s: { version: 'v1.36.2+k3s1' },
      servers: {},
      ...(parse(text) as object),
    }
    // The CLI sends the files that a spec names, and the parser puts their content in its place.
    const inlined = JSON.stringify(fullSpec)
      .replaceAll(/"values":"[^"]+\.yaml"/g, '"values":{}')
      .replaceAll(/"from":("[^"]+\.(?:yaml|conf|toml|pem|crt)")/g, '"from":$1,"content":"text"')
    const issues = ClusterSpecSchema.safeParse(JSON.parse(inlined)).error?.issues ?? []
    // Only the parser knows the short forms.
    expect(issues.length === 0 || parseSpec(JSON.stringify(fullSpec)).spec !== null ? [] : issues).toEqual([])
  })
})
