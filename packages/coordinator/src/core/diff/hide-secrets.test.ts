import { expect, it } from 'vitest'
import { dataLines, manifestLines } from './yaml-lines.ts'

const shown = (text: string): string => (manifestLines(text) ?? []).map((line) => line.show()).join('\n')

it.each([
  'kind: Secret\nstringData:\n  name: hunter2\n  version: hunter2',
  'data:\n  a: |\n    hunter2: x\n\n    hunter2\nkind: "Secret"',
  'kind: Secret\nstringData:\n  a:\n    "x\n    hunter2: y"\n  # hunter2',
  'kind: List\nitems:\n- kind: Secret\n  data: {a: hunter2,\n    hunter2: b}',
  '{"kind":"Secret","data":{\n"a":"hunter2"}}',
  'kind: HelmChart\nspec:\n  valuesContent: |\n    a:\n      - hunter2\n    b: hunter2\n  set:\n    c: hunter2',
  'kind: Pod\nenv:\n  - name: DB_PASSWORD\n    value: hunter2',
  'kind: Pod\nenv:\n  - value: hunter2\n    name: APP_KEY',
  'kind: Pod\nenv: [{ name: API_TOKEN, value: hunter2 }]',
  'kind: Pod\nargs:\n  - --token=hunter2\n  - postgres://me:hunter2@hunter2@db/x',
  'kind: ConfigMap\ndata:\n  tls.key: |\n    hunter2\n  passwords:\n  - hunter2\n  ini: |\n    password = hunter2',
  'kind: Secret\r\ndata:\r\n  a: hunter2\r\n',
])('a manifest diff hides the secret in %j', (text) => expect(shown(text)).not.toContain('hunter2'))

it('a manifest diff shows what is no secret, also after a Secret', () => {
  const pod =
    'kind: Pod\nmetadata:\n  name: web\nspec:\n  automountServiceAccountToken: false\n\n  secretName: db'
  expect(shown(`kind: Secret\nmetadata:\n  name: db\ndata:\n  a: b\n---\n${pod}\n---\nfoo: 1`)).toBe(
    `--- # Secret db\nkind: Secret\nmetadata:\n  name: db\ndata:\n  a: (hidden)\n--- # Pod web\n${pod}\n---\nfoo: 1`,
  )
})

it('a manifest with too many lines is not compared', () =>
  expect(manifestLines('#\n'.repeat(30_000))).toBeNull())

it('data is rendered with sorted keys, and hides Helm values except booleans and small numbers', () => {
  const values = { on: true, pin: 123_456, replicas: 2, list: ['x', {}], text: 'a\nb' }
  const lines = dataLines({ addons: [{ version: '1.2', values, name: 'a' }], 'token-file': '/a', empty: [] })
  expect(lines.map((line) => line.show())).toEqual([
    'addons:',
    '  - name: a',
    '    values:',
    '      list:',
    '        - (hidden)',
    '        - (hidden)',
    '      on: true',
    '      pin: (hidden)',
    '      replicas: 2',
    '      text: (hidden)',
    '    version: "1.2"',
    'empty: []',
    'token-file: /a',
  ])
})
