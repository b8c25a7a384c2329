import { specErrorsOf, VALID_SPEC } from '@drover/test/kit/builders/spec-errors.ts'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { validateManifest } from '../manifests/manifest-summary.ts'
import { parseSpec } from '../parse/parse-spec.ts'
import { toHelmYaml } from './helm-yaml.ts'

const REPO = 'repository: https://charts.example.com'
const WEB = `name: web, ${REPO}, chart: web, version: 1.0.0`
const specWith = (fields: string): string => `${VALID_SPEC}addons:\n  - { ${fields} }\n`

it.each([
  WEB,
  `${WEB}-rc.1+build.5, namespace: a, bootstrap: true, timeout: 1h, rollback: false, auth: { secretName: a }`,
  'name: web, repository: oci://registry.example.com/charts, chart: web, version: v1.0.0, plainHttp: true',
  'name: web, chart: http://charts.example.com/web-1.0.0.tgz',
  `name: cert-manager, ${REPO}, chart: cert-manager, namespace: cert-manager`,
])('accepts the chart %s', (fields) => {
  expect(specErrorsOf(specWith(fields))).toEqual([])
})

it.each([
  ['name: web, chart: bitnami/nginx', 'write chart: nginx, and the address of bitnami'],
  ['name: web, chart: ./web', 'names a local file'],
  ['name: web, chart: web', 'needs repository beside it'],
  [`name: web, ${REPO}`, 'needs chart beside it'],
  [`name: web, ${REPO}, chart: web`, 'needs version beside it'],
  ['name: web, chart: oci://registry.example.com:5000/web', 'needs version beside it'],
  [`name: web, ${REPO}, chart: web, version: 1.x`, 'must be a complete version'],
  [`name: web, ${REPO}/index.yaml, chart: web`, 'must not end in /index.yaml'],
  ['name: web, repository: bitnami, chart: web', 'helm repo list shows the address'],
  [`name: web, repo: https://charts.example.com, chart: web`, 'repository'],
  ['name: traefik, namespace: traefik', 'is ingress for the built-in add-on traefik'],
  [`${WEB}, auth: { username: me }`, 'needs either username and password, or secretName'],
  [`${WEB}, ca: hello`, 'must be a PEM certificate'],
  [`${WEB}, plainHttp: true`, 'is only for oci://'],
  [`${WEB}, values: missing.yaml`, "names a file whose content isn't here"],
  [WEB.replace('web', 'w'.repeat(44)), 'use at most 43 characters'],
])('refuses the chart %s', (fields, reason) => {
  expect(specErrorsOf(specWith(fields)).join()).toContain(reason)
})

it('refuses a chart if the Helm controller is disabled', () => {
  const text =
    'cluster: a\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [a] }\naddons: [metallb]\nserverOptions: { disable-helm-controller: true }'
  expect(specErrorsOf(text).join()).toContain("k3s can't install with disable-helm-controller")
})

it('reads values as Helm does, in the spec and in a file', () => {
  const values = '{ a: [no, "no", 0644, "0644", 1_000, 1.5, true], b: null }'
  const valuesOf = (fields: string, files = {}): unknown =>
    parseSpec(specWith(fields), null, files).spec?.addons?.[0]?.values
  const expected = { a: [false, 'no', 420, '0644', 1000, 1.5, true], b: null }
  expect(valuesOf(`${WEB}, values: ${values}`)).toEqual(expected)
  expect(valuesOf(`${WEB}, values: v.yaml`, { 'v.yaml': values })).toEqual(expected)
  expect(valuesOf(`${WEB}, values: v.yaml`, { 'v.yaml': '---\na: &a { b: 1 }\nc: { <<: *a }\n' })).toEqual({
    a: { b: 1 },
    c: { b: 1 },
  })
})

it.each([
  ['a: 1\nb: [', /line 2: /],
  ['- a', /must be keys with values/],
  [`token: K10${'a'.repeat(64)}::server:x`, /secret/],
])('refuses the values file %j at the line that names it', (text, reason) => {
  expect(parseSpec(specWith(`${WEB}, values: v.yaml`), null, { 'v.yaml': text }).faults).toMatchObject([
    { line: 10, reason: expect.stringMatching(reason) as string },
  ])
})

it('writes strings so that YAML 1.1 reads them as strings', () => {
  const values = { on: ['off', 'NO', 'y', '1_000', '0b1', '0644', '1e3', 'true', '<<', 'plain'] }
  expect(parse(toHelmYaml(values), { version: '1.1' })).toEqual(values)
})

it('keeps a manifest valid that is indented as a whole', () => {
  const pod = '  apiVersion: v1\n  kind: Pod\n  metadata: { name: a }\n'
  const [file] = validateManifest(`\n${pod}---\n${pod.replace('name: a', 'name: b')}`).files
  expect(parseAllDocuments(file?.text ?? '').map(({ errors }) => errors)).toEqual([[], []])
})
