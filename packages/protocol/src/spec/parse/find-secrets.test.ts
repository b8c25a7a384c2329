import { describe, expect, it } from 'vitest'
import { parseSpec } from './parse-spec.ts'
import { formatMessage } from '../../messages/format-message.ts'

const BASE = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\n'
const VALUE = 'Hunter2Hunter2'
const PEM_HEADER = ['-----BEGIN', 'PRIVATE KEY-----'].join(' ')
const K3S_TOKEN = `K10${'a'.repeat(64)}::server:${VALUE}`

type Case = { readonly spec: string; readonly file?: string }

const spec = (text: string): Case => ({ spec: text })
const values = (text: string): Case => spec(`addons:\n  - name: traefik\n    values: ${text}`)
const object = (kind: string, rest: string): string =>
  `apiVersion: v1\nkind: ${kind}\nmetadata: { name: db }\n${rest}\n`
const manifest = (kind: string, rest: string): Case => ({
  spec: 'addons: [{ name: apps, manifest: a.yaml }]',
  file: object(kind, rest),
})
const inline = (kind: string, rest: string): Case =>
  spec(`addons: [{ name: apps, manifest: ${JSON.stringify(object(kind, rest))} }]`)
const file = (content: string): Case =>
  spec(`files:\n  - { path: /etc/rancher/k3s/extra.conf, content: ${JSON.stringify(content)} }`)

const parse = (given: Case) => parseSpec(`${BASE}${given.spec}\n`, null, { 'a.yaml': given.file ?? '' })
const errorsOf = (given: Case) => parse(given).faults
const warningsOf = (given: Case) => {
  const parsed = parse(given)
  const notes = parsed.spec === null ? [] : parsed.notes
  return notes
    .filter(({ said }) => said.code === 'spec.secret-suspected')
    .map(({ said }) => formatMessage(said))
}

describe('what is no secret', () => {
  it.each([
    values('{ defaultBackupStore: { backupTarget: "s3://b@eu/", backupTargetCredentialSecret: s3-login } }'),
    values('{ admin: { existingSecret: grafana, passwordKey: pw, secretKey: adminPassword } }'),
    values(
      '{ useExistingSecret: true, configSecret: am, secrets: [tls-2024], automountServiceAccountToken: false }',
    ),
    values('{ env: [{ name: API_TOKEN, valueFrom: { secretKeyRef: { name: cf, key: t } } }] }'),
    values('{ existingSecret: { name: db, password: db-password }, tokenTtl: 1h, password: "" }'),
    values('{ env: [{ name: TOKEN_FILE, value: /run/token }, { name: PASSWORD, value: "$(DB_PASSWORD)" }] }'),
    values(`{ adminPassword: "$2y$10$${'a1'.repeat(26)}", digest: "sha256:${'a1'.repeat(32)}" }`),
    values('{ password: "${secret:db}", url: "postgres://app:${secret:db}@db/app", note: "$${secret: x" }'),
    values('\n      token: public1234 # not a secret'),
    values('{ password: "{CAMERA_PASSWORD}", url: "rtsp://me:{CAMERA_PASSWORD}@cam/main" }'),
    spec(
      'options: { kube-apiserver-arg: [service-account-max-token-expiration=24h, enable-bootstrap-token-auth=true] }',
    ),
    spec('# The token: see the wiki. Connect with postgres://user:password@db'),
    manifest('Secret', 'stringData: { username: admin, password: "${secret:db}" }'),
    manifest('Secret', 'data: { csrf: "" }'),
    manifest('SealedSecret', 'spec: { encryptedData: { password: AgBy3i4OJSWK } }'),
    manifest(
      'CustomResourceDefinition',
      `spec: { password: "the password: hunter22", key: "${PEM_HEADER}MIIE" }`,
    ),
    manifest(
      'ConfigMap',
      'data:\n  run.sh: |\n    TOKEN=$(cat /token)\n    password = read_password()\n    : ${secret:-x}',
    ),
    manifest('ConfigMap', 'data: { ca.crt: "-----BEGIN CERTIFICATE-----\\nMIIBdzCCAR2gAwIBAgIBADAK" }'),
  ])('passes: %j', (given) => expect([errorsOf(given), warningsOf(given)]).toEqual([[], []]))
})

describe('a secret in a spec', () => {
  it.each([
    spec(`registries: { configs: { example.com: { auth: { username: me, password: ${VALUE} } } } }`),
    spec(`options: { etcd-s3-secret-key: ${VALUE} }`),
    file(`${PEM_HEADER}\n${VALUE}\n`),
    values(`{ token: "${K3S_TOKEN}" }`),
    manifest('Secret', `stringData: { a: ${VALUE} }`),
    manifest('Secret', `data: { a: ${VALUE} }`),
    spec(`tlsSans: ["https://me:${VALUE}@example.com"]`),
  ])('that is certain, or in an invalid field, is refused without being repeated: %j', (given) => {
    const errors = errorsOf(given)
    expect(errors).toMatchObject([{ reason: expect.stringContaining('drover secret set') as string }])
    expect(JSON.stringify(errors)).not.toContain(VALUE)
  })

  it.each([
    values(`{ grafana: { adminPassword: ${VALUE} } }`),
    values(`{ env: [{ name: CF_DNS_API_TOKEN, value: ${VALUE} }] }`),
    values(`{ oidc: { client_secret: ${VALUE} } }`),
    values(`{ secretKey: "${VALUE}/x+" }`),
    values(`{ args: ["--db-password=${VALUE}"] }`),
    values(`{ slack_api_url: "https://hooks.slack.com/services/T000/B000/${VALUE}" }`),
    spec(`addons: [{ name: traefik, chart: "https://me:${VALUE}@example.com/t.tgz" }]`),
    spec(`# token: ${K3S_TOKEN}`),
    spec(`snapshots: false # old password: ${VALUE}`),
    file(`client-key-data: ${VALUE}`),
    file(`[registry]\n  password = "${VALUE}"\n`),
    manifest('Secret', `stringData: { a: "\${secret:a}", password: ${VALUE} }`),
    manifest('ConfigMap', `data: { k: "${PEM_HEADER}${VALUE}" }`),
    manifest('ConfigMap', `data: { k: "${K3S_TOKEN}" }`),
    manifest('ConfigMap', `# ${K3S_TOKEN}`),
    manifest('HelmChart', `spec:\n  valuesContent: |\n    password: ${VALUE}`),
    inline('Pod', `env: [{ name: DB_PASSWORD, value: ${VALUE} }]`),
  ])('that is a guess gets a warning without being repeated: %j', (given) => {
    expect(warningsOf(given)).toEqual([expect.stringContaining('drover secret set')])
    expect(warningsOf(given).join('')).not.toContain(VALUE)
  })

  it.each([
    [values('\n      db:\n        adminPassword: 123456'), 'line 8 of the spec'],
    [{ ...values('a.yaml'), file: 'port: 123456\ndb:\n  adminPassword: 123456\n' }, 'line 3 of a.yaml'],
    [manifest('ConfigMap', 'data:\n  adminPassword: "123456"'), 'line 5 of a.yaml'],
  ])('is reported with its file, its line and a name to store it under', (given, place) => {
    expect(warningsOf(given)).toEqual([
      expect.stringMatching(`^${place}: .*drover secret set admin-password$`),
    ])
  })
})

it.each([
  [values('{ a: "${secret:no spaces}" }'), 'malformed reference'],
  [values('{ a: "${secrets.db}" }'), 'malformed reference'],
  [values('{ "${secret:db}": a }'), 'in a key'],
  [values('{ a: ${secret:db} }'), 'needs quotes: type "${secret:db}"'],
  [spec('tlsSans: ["${secret:db}"]'), "can't refer to a secret"],
  [manifest('ConfigMap', 'data: { a: "${secret:db" }'), 'data.a of ConfigMap db has a malformed'],
  [manifest('ConfigMap', 'data: { a: ${secret:db} }'), 'needs quotes'],
  [manifest('Secret', 'data: { a: "${secret:db}" }'), "use a Secret's stringData"],
  [manifest('HelmChart', 'spec: { set: { a: "${secret:db}" } }'), 'use valuesContent'],
])('a wrong reference is a spec error: %j', (given, reason) => {
  expect(errorsOf(given).map((error) => error.reason)).toEqual([expect.stringContaining(reason)])
})
