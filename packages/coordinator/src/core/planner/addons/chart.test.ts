import type { ResolvedConfig } from '@drover/protocol'
import { substituteSecrets } from '@drover/protocol/secrets'
import { parseSpec } from '@drover/protocol/spec'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { desiredManifests } from './index.ts'

const VALUE = 'it\'s "a"\n$& é: {x}'
const SPEC = `cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { names: [one] }
addons:
  - name: app
    repository: https://charts.example.com
    chart: app
    version: 1.0.0
    values:
      db: { user: app, password: "\${secret:db}" }
      env: [{ name: MODE, value: "off" }, { name: URL, value: "db://app:\${secret:db}@db" }]
      literal: "$\${secret:db}"
`

const manifestWith = (secrets: Readonly<Record<string, number>>) => {
  const { spec } = parseSpec(SPEC)
  const resolved = { roles: {}, secrets } as ResolvedConfig
  return spec === null ? undefined : desiredManifests({ spec, resolved })[0]
}

type Rendered = { readonly stringData: Record<string, string>; readonly spec: { valuesContent: string } }

it("a chart's values with named secrets go into a Kubernetes Secret, and not into the HelmChart", () => {
  const text = substituteSecrets(manifestWith({ db: 1 })?.text ?? '', { db: VALUE }, 'yaml')
  const [secret, chart] = parseAllDocuments(text).map((document) => document.toJS() as Rendered)
  expect(parse(secret?.stringData['values.yaml'] ?? '', { version: '1.1' })).toEqual({
    db: { password: VALUE },
    env: [
      { name: 'MODE', value: 'off' },
      { name: 'URL', value: `db://app:${VALUE}@db` },
    ],
  })
  expect(parse(chart?.spec.valuesContent ?? '')).toEqual({ db: { user: 'app' }, literal: '${secret:db}' })
  expect(chart?.spec).toMatchObject({
    valuesSecrets: [{ name: 'drover-app-values', keys: ['values.yaml'] }, {}],
  })
})

it("a manifest's digest changes with the revisions of its own secrets", () => {
  const [first, other, next] = [{ db: 1 }, { db: 1, other: 2 }, { db: 2 }].map(
    (one) => manifestWith(one as never)?.sha256,
  )
  expect([first === other, first === next]).toEqual([true, false])
})
