import {
  specErrorsOf,
  VALID_SPEC,
  validSpecReplacing,
  validSpecWithLine,
} from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { type ParsedSpec, parseSpec } from './parse-spec.ts'

type ValidSpec = Extract<ParsedSpec, { notes: unknown }>

describe('a valid spec', () => {
  it('parseSpec fills in the default CIDRs and k3s origin', () => {
    const { spec, faults } = parseSpec(VALID_SPEC)
    expect(faults).toEqual([])
    expect(spec?.network).toEqual({ node: '10.0.0.0/24', pods: '10.42.0.0/16', services: '10.43.0.0/16' })
    expect(spec?.k3s.origin).toBe('release')
  })

  it.each([
    { code: 'spec.paste-kept', typed: '“x”', title: '“x”', more: '' },
    { code: 'spec.paste-kept', typed: 'x\u00A0', title: 'x\u00A0', more: '' },
    { code: 'spec.paste-repaired', typed: '“x”', title: 'x', more: 'relay: yes\n' },
    {
      code: 'spec.paste-repaired',
      typed: "'for *.example.org'",
      title: 'for "*.example.org"',
      more: 'relay: yes\n',
    },
  ])('parseSpec notes $code where the value $typed is read as $title', ({ code, typed, title, more }) => {
    const addon = `addons:\n  - name: a # “a”\n    chart: oci://example.org/a\n    version: 1.0.0\n    values:\n`
    const { spec, notes } = parseSpec(`${addon}      title: ${typed}\n${VALID_SPEC}${more}`) as ValidSpec
    expect(spec.addons?.[0]?.values).toEqual({ title })
    expect(notes.map(({ said }) => said).filter((one) => one.code.startsWith('spec.paste'))).toMatchObject([
      { code, args: { line: 6 } },
    ])
  })

  it('accepts labels, taints, extra SANs and air-gap images', () => {
    const { faults } = parseSpec(`cluster: prod
k3s:
  version: v1.36.2+k3s1
  origin: file
  sha256: { amd64: ${'a'.repeat(64)} }
  images: { amd64: [{ name: k3s-airgap-images-amd64.tar.zst, sha256: ${'b'.repeat(64)} }] }
servers:
  names: [one]
  labels: { node-role: master, topology.kubernetes.io/zone: a }
  taints: [{ key: node-role.kubernetes.io/control-plane, effect: NoSchedule }]
agents:
  names: [two]
  labels: { example.org/tier: web }
network: { node: eth1 }
tlsSans: [203.0.113.7, k3s.example.org, "*.k3s.example.org", "2001:db8::7"]
`)
    expect(faults).toEqual([])
  })

  it('accepts the settings of a hardened server with an external ingress', () => {
    const { spec, faults } = parseSpec(`cluster: prod
k3s: { version: v1.36.2+k3s1 }
servers: { names: [vps1] }
tlsSans: [203.0.113.7]
options:
  disable: [traefik, servicelb]
  flannel-backend: vxlan
  secrets-encryption: true
  protect-kernel-defaults: true
  write-kubeconfig-mode: "600"
`)
    expect(faults).toEqual([])
    expect(spec?.tlsSans).toEqual(['203.0.113.7'])
  })
})

describe('strings that YAML reads as other types', () => {
  it.each(['1234567890'.repeat(6) + '1234', `1e${'3'.repeat(62)}`, '0'.repeat(64)])(
    'the SHA-256 %s stays a string, although YAML would read it as a number',
    (hash) => {
      const text = validSpecReplacing('origin: release', `origin: release, sha256: { amd64: ${hash} }`)
      expect(parseSpec(text).spec?.k3s.sha256?.amd64).toBe(hash)
    },
  )

  it('label values such as true and 07 stay strings, exactly as typed', () => {
    const text = validSpecReplacing('role: worker', 'role: true, rack: 07, gpu:')
    expect(parseSpec(text).spec?.agents?.select).toEqual({ role: 'true', rack: '07', gpu: '' })
  })
})

describe('YAML', () => {
  it.each([
    [
      'aliases and anchors',
      'a: &a [1]\nb: *a\n',
      ["1:7 : anchors and aliases aren't allowed: write out the value wherever *a stands"],
    ],
    ['merge keys', '<<: { a: 1 }\n', ["1:1 : merge keys aren't allowed: write out the fields"]],
    ['tags that run code', 'a: !!js/function "x"\n', ["1:4 : tags aren't allowed"]],
    ['tags of the core schema', 'a: !!str 1\n', ["1:10 : tags aren't allowed"]],
    ['duplicate keys', 'cluster: a\ncluster: b\n', ['2:1 : this key is used twice']],
    ['tabs among spaces', 'a:\n  b: 1\n\t- b\n', ['3:1 : this line is indented with a tab: use spaces']],
    [
      'several documents',
      'a: 1\n---\nb: 2\n',
      ['2:1 : a second document starts here: a spec is a single document'],
    ],
    ['keys that are no words', '? [a]\n: 1\n', ['1:1 : a key must be a plain word']],
    ['5 MiB', 'a: b\n'.repeat(1_048_576), ['null:null : the spec is longer than 262144 characters']],
  ])('parseSpec rejects YAML with %s', (_what, text, faults) => expect(specErrorsOf(text)).toEqual(faults))

  it.each([
    ['an empty text', ''],
    ['a list', '- a\n'],
    ['a word', 'prod\n'],
  ])('rejects %s as not being a spec', (_what, text) => {
    expect(specErrorsOf(text)).toEqual([expect.stringContaining('1:1 : this is no cluster spec')])
  })

  it('rejects deeply nested input without exhausting the stack', () => {
    const block = Array.from({ length: 700 }, (_, depth) => `${' '.repeat(depth)}a:\n`).join('')
    expect(specErrorsOf('['.repeat(3000))).toEqual([
      expect.stringMatching(/^1:\d+ : this is nested too deeply$/),
    ])
    expect(specErrorsOf(block)).toEqual(['null:null : the spec is nested too deeply'])
  })

  it('rejects the ambiguous number 010', () =>
    expect(specErrorsOf(validSpecReplacing('count: 1', 'count: 010'))).toEqual([
      '4:12 servers.count: must be a whole number, such as count: 3',
    ]))

  it('rejects 1_000 as a number', () =>
    expect(specErrorsOf(validSpecReplacing('count: 1', 'count: 1_000'))).toEqual([
      '4:12 servers.count: must be a whole number, such as count: 3',
    ]))

  it('rejects __proto__ like any other unknown key', () => {
    expect(specErrorsOf(validSpecWithLine('__proto__: { x: 1 }'))).toEqual([
      expect.stringMatching(/^9:1 __proto__: is unknown here/),
    ])
    const { spec } = parseSpec(validSpecReplacing('disable: [traefik]', '__proto__: x, constructor: y'))
    expect(Object.entries(spec?.options ?? {})).toEqual([['constructor', 'y']])
  })
})

describe('secrets', () => {
  it.each([
    'token: abc',
    'options: { agent-token: x }',
    'k3s-password: hunter2',
    `tlsSans: ["K10${'a'.repeat(64)}::server:xyz"]`,
    'tlsSans: ["abcdef.0123456789abcdef"]',
  ])('parseSpec rejects the secret in %s without showing its value', (line) => {
    const { faults } = parseSpec(
      line.startsWith('options')
        ? validSpecReplacing('options: { disable: [traefik] }', line)
        : validSpecWithLine(line),
    )
    expect(faults).toHaveLength(1)
    expect(faults[0]?.reason).toMatch(/^secrets don't belong in a spec/)
    expect(faults[0]?.value).toBeNull()
  })

  it('accepts an option whose name only sounds like a secret', () => {
    expect(specErrorsOf(validSpecReplacing('disable: [traefik]', 'secrets-encryption: true'))).toEqual([])
  })
})

describe('spec errors', () => {
  it('a spec error includes the offending value, truncated to 100 characters', () => {
    expect(parseSpec(validSpecReplacing('prod', `"${'x'.repeat(300)}"`)).faults[0]?.value).toBe(
      `${'x'.repeat(100)}…`,
    )
    expect(parseSpec(validSpecReplacing('count: 1', 'count: [1]')).faults[0]?.value).toBe('[1]')
  })

  it("parseSpec reports all of a spec's errors at once", () => {
    expect(
      specErrorsOf(
        validSpecReplacing('prod', 'X').replace('v1.36.2+k3s1', 'newest').replace('sqlite', 'postgres'),
      ),
    ).toEqual([
      '1:1 cluster: must be lower-case letters, digits and dashes, with no dash at either end, 63 characters at most',
      '2:8 k3s.version: must be stable, latest, a line such as 1.36, or a complete release tag such as v1.36.2+k3s1',
      '3:1 datastore: must be sqlite or etcd',
    ])
  })
})
