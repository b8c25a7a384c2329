import { describe, expect, it } from 'vitest'
import { parseDocument } from 'yaml'
import { parseSpec } from '../spec/parse/parse-spec.ts'
import { missingLabelsOf, parseTemplate, renderTemplate, secretNamesIn, versionQueryOf } from './index.ts'

const HEAD = 'template: shops\nselect: { role: shop }\nk3s: { version: v1.36.2+k3s1 }\n'
const MANIFEST = `apiVersion: v1
kind: ConfigMap
metadata: { name: shop }
data:
  shop: \${label:shop}
  mode: 0644
`

const valueAt = (yaml = '', ...path: (string | number)[]) => parseDocument(yaml).getIn(path) as string

const templateOf = (text: string, files = {}) => {
  const { template, errors } = parseTemplate({ text, files })
  if (template === null) throw new Error(JSON.stringify(errors))
  return template
}

const render = (text: string, labels: Record<string, string>, files = {}) =>
  renderTemplate(templateOf(text, files), { host: { name: 'box-1', labels }, cluster: 'shop-1' })

const errorsOf = (text: string, files = {}) =>
  parseTemplate({ text, files }).errors.map(({ line, path, reason }) => `${String(line)} ${path}: ${reason}`)

describe('rendering', () => {
  it('gives an ordinary spec for one host, which stores no backups of others', () => {
    const { text } = render(
      `${HEAD}# The zone.\nservers:\n  labels: { zone: "z-\${label:zone:-none}" }\n`,
      {},
    )
    expect(text).toContain('# The zone.')
    expect(parseSpec(text).spec).toMatchObject({
      cluster: 'shop-1',
      servers: { names: ['box-1'], labels: { zone: 'z-none' } },
      storesBackups: false,
    })
  })

  it.each([
    '0042',
    'no',
    'null',
    '1e3',
    'a"b\'c',
    'a\nkind: Secret',
    '{ a: [1] }',
    '${host:name}',
    '$&',
    '# x',
  ])('keeps the label %j one string, in the spec, a manifest, values and a YAML file', (shop) => {
    const text = `${HEAD}addons:
  - { name: a, manifest: a.yaml }
  - name: b
    manifest: |
${MANIFEST.replaceAll(/^(?=.)/gm, '      ')}  - name: c
    chart: oci://registry.example.org/c
    version: 1.0.0
    values:
      shop: \${label:shop}
files:
  - path: /etc/rancher/k3s/shop.yaml
    content: |
      shop: \${label:shop}
`
    const rendered = render(text, { shop }, { 'a.yaml': MANIFEST })
    expect([
      valueAt(rendered.files['a.yaml'], 'data', 'shop'),
      valueAt(valueAt(rendered.text, 'addons', 1, 'manifest'), 'data', 'shop'),
      valueAt(rendered.text, 'addons', 2, 'values', 'shop'),
      valueAt(valueAt(rendered.text, 'files', 0, 'content'), 'shop'),
    ]).toEqual([shop, shop, shop, shop])
    expect(rendered.files['a.yaml']).toContain('mode: 0644\n')
  })

  it("doesn't let a label refer to a secret", () => {
    const { files } = render(
      `${HEAD}addons: [{ name: a, manifest: a.yaml }]`,
      { shop: '${secret:key}' },
      { 'a.yaml': MANIFEST },
    )
    expect(valueAt(files['a.yaml'], 'data', 'shop')).toBe('$${secret:key}')
  })

  it('leaves escapes, shell syntax and the words of YAML 1.1 as they are', () => {
    const text = `${HEAD}options:\n  write-kubeconfig-mode: 0644\nfiles:\n  - path: /etc/rancher/k3s/a.sh\n    content: $\${host:name} \${host:-x} \${host:name}\n`
    const rendered = render(text, {}).text
    expect(rendered).toContain('write-kubeconfig-mode: 0644\n')
    expect(valueAt(rendered, 'files', 0, 'content')).toBe('${host:name} ${host:-x} box-1')
  })

  it.each(['{ version: 1.36 }', 'v1.36'])(
    'replaces the channel in k3s: %s with the chosen release',
    (k3s) => {
      const template = templateOf(HEAD.replace('{ version: v1.36.2+k3s1 }', k3s))
      expect(versionQueryOf(template)).toMatchObject({ word: 'v1.36' })
      const { text } = renderTemplate(template, {
        host: { name: 'a', labels: {} },
        cluster: 'a',
        version: 'v1.36.3+k3s1',
      })
      expect(parseSpec(text).spec?.k3s.version).toBe('v1.36.3+k3s1')
    },
  )
})

describe('parsing', () => {
  it('lists the labels that a host lacks, but not those with a default or in a comment', () => {
    const { placeholders } = templateOf(
      `${HEAD}# \${label:old}\ncluster: s-\${label:shop}\ntlsSans: ["\${label:constructor}", "\${label:zone:-a}"]`,
    )
    expect(missingLabelsOf(placeholders, { name: 'a', labels: {} })).toEqual(['constructor', 'shop'])
  })

  it('reads a selector that looks like a number as text', () => {
    expect(templateOf(HEAD.replace('role: shop', 'tier: 010')).select).toEqual({ tier: '010' })
  })

  it('leaves a field with a placeholder to the plan of each host', () => {
    expect(errorsOf(`${HEAD}network: { node: "\${label:net}/24" }`)).toEqual([])
  })

  it('finds the shared secrets that it may refer to', () => {
    const template = templateOf(`${HEAD}addons: [{ name: a, manifest: a.yaml }]`, {
      'a.yaml': `${MANIFEST}  a: \${secret:all}\n  b: \${secret:key-\${label:shop}}\n`,
    })
    expect(secretNamesIn(template, ['all', 'all-2', 'key-1', 'other'])).toEqual(['all', 'key-1'])
  })

  it.each([
    [HEAD.replace('select: { role: shop }', 'select: {}'), '2 select: must list the labels'],
    [HEAD.replace('shops', 'My Shops'), "1 template: must be the template's name"],
    [`${HEAD}cluster: shop`, '4 cluster: needs a placeholder'],
    [`${HEAD}cluster: Shop_\${host:name}`, '4 cluster: must be lower-case'],
    [`${HEAD}servers: { count: 3 }`, '4 servers.count: each cluster of a template has one host'],
    [`${HEAD}agents: { select: { a: b } }`, '4 agents: each cluster of a template has one host'],
    [HEAD.replace('v1.36.2+k3s1', '"${label:k3s}"'), "3 k3s.version: can't have a placeholder"],
    [`${HEAD}apiEndpoint: \${host:ip}`, "${host:ip} isn't a placeholder"],
    [`${HEAD}apiEndpoint: \${labels.shop}`, "${labels.shop} isn't a placeholder"],
    [`${HEAD}tlsSans: [\${host:name}]`, 'needs quotes'],
    [`${HEAD}relay: \${label:a|bool:-maybe}`, 'the default of the label a must be true or false'],
    [`${HEAD}relay: \${label:a|boolean}`, "isn't a placeholder"],
    [`${HEAD}\n\nrelais: true`, '6 relais: '],
    [`${HEAD}offlineAlertAfter: soon`, '4 offlineAlertAfter: must be a time'],
  ])('refuses %j', (text, error) => {
    expect(errorsOf(text)).toEqual([expect.stringContaining(error)])
  })
})

describe("a chart's values", () => {
  const withValues = (values: string) =>
    `${HEAD}addons:\n  - name: c\n    chart: oci://registry.example.org/c\n    version: 1.0.0\n    values:\n      ${values}\n`

  it.each([
    ['a: ${label:x|bool}', 'No', false],
    ['{ a: "${label:y|bool:-true}" }', '', true],
    ['a: ${label:x}', 'false', false],
    ['{ a: "${label:x}" }', 'True', true],
    ['a: ${label:y:-false}', '', false],
    ['a: ${label:x|text}', 'false', 'false'],
    ['a: ${label:x}-b', 'false', 'false-b'],
    ['a: ${label:x|number}', '010', 10],
    ['a: ${label:x|number}Gi', '2', '2Gi'],
    ['a: ${label:x|number}', '[1]', '[1]'],
  ])('%s with the label %j gives %j', (values, x, expected) => {
    expect(valueAt(render(withValues(values), { x }).text, 'addons', 0, 'values', 'a')).toBe(expected)
  })

  it('takes an untyped false as a boolean only where Helm reads it, and Kubernetes takes more than text', () => {
    const manifest = `${MANIFEST}---
apiVersion: helm.cattle.io/v1
kind: HelmChartConfig
metadata: { name: traefik }
spec:
  valuesContent: |
    dashboard: \${label:shop}
`
    const values = [
      'podAnnotations: { a: X }',
      'extraEnv: [{ name: a, value: X }]',
      'nodeSelector: { a: X }',
      'match: { values: [X] }',
    ]
    const text = `${withValues(values.join('\n      ').replaceAll('X', '"${label:shop}"'))}  - { name: a, manifest: a.yaml }\n`
    const rendered = render(text, { shop: 'false' }, { 'a.yaml': manifest })
    expect(JSON.stringify(valueAt(rendered.text, 'addons', 0, 'values')).match(/"false"/g)).toHaveLength(4)
    expect(rendered.files['a.yaml']).toContain('shop: "false"')
    expect(rendered.files['a.yaml']).toContain('dashboard: false')
  })

  it('keeps an untyped false as text for a revision that was approved that way', () => {
    const target = { host: { name: 'a', labels: { x: 'false' } }, cluster: 'a', keepsText: true }
    const { text } = renderTemplate(templateOf(withValues('a: ${label:x}')), target)
    expect(valueAt(text, 'addons', 0, 'values', 'a')).toBe('false')
  })

  it.each([
    ['a: ${label:x:-false}', 'write ${label:x|bool:-false}'],
    ['{ enabled: "${label:x}" }', 'write ${label:x|bool}'],
    ['replicas: ${label:x}', 'write ${label:x|number}'],
    ['paused: ${label:x:-false|bool}', 'gives the text "false|bool": write ${label:x|bool:-false}'],
    ['enabled: ${label:x:-true | Boolean}', 'write ${label:x|bool:-true}'],
    ['a: ${label:x:-2|int}Gi', 'write ${label:x|number:-2}'],
    ...['${ label:x }', '${label: x}', '${Label:x}', '${HOST:name}', '{{ label:x }}'].map((text) => [
      `a: "${text}"`,
      `${text} isn't a placeholder`,
    ]),
  ])('%s gets a warning', (values, warning) => {
    const { remarks } = parseTemplate({ text: withValues(values), files: {} })
    expect(remarks.map(({ message }) => message)).toEqual([expect.stringContaining(warning)])
  })

  it.each([
    'a: "${label:x:-1}"',
    'a: ${label:x:-get|put}',
    'a: "${LABEL:-x} ${label: -1} $${Label:x}"',
    'enabled: ${label:x|bool}',
    'enabled: ${label:x|text}',
  ])('%s gets no warning', (values) => {
    expect(parseTemplate({ text: withValues(values), files: {} })).toMatchObject({
      errors: [],
      remarks: [],
    })
  })
})
