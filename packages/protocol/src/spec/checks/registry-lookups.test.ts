import { expect, it } from 'vitest'
import { checkSpecOffline } from '../check-offline.ts'

const HEAD = 'cluster: home\nk3s: { version: v1.36.2+k3s1 }\nservers: { names: [one] }\n'
const LOGIN = '{ auth: { username: me, password: "${secret:registry}" } }'
const TLS = '{ tls: { insecure_skip_verify: true } }'

const warningsFor = (text: string): readonly string[] => {
  const { errors, remarks } = checkSpecOffline(HEAD + text)
  expect(errors).toEqual([])
  return remarks.map(({ message }) => message)
}

const registries = (endpoints: string, configs: string, registry = 'quay.io'): string =>
  `{ mirrors: { "${registry}": { endpoint: [${endpoints}] } }, configs: { ${configs} } }`
const section = (...args: Parameters<typeof registries>): string => `registries: ${registries(...args)}`
const file = (content: string): string =>
  `files: [{ path: /etc/rancher/k3s/registries.yaml, content: ${JSON.stringify(content)} }]`

it.each([
  [section('"https://m.lan:5000/v2"', `quay.io: ${LOGIN}`), /quay.io don't apply to the mirror m.lan:5000,/],
  [section('m.lan', `quay.io: ${TLS}`), /put them in an entry "m.lan"; .* empty entry "m.lan": \{\}$/],
  [section('"http://[fd00::1]:5000"', `quay.io: ${LOGIN}`), /the mirror \[fd00::1\]:5000,/],
  [section('m.lan', `registry-1.docker.io: ${LOGIN}`, 'docker.io'), /the mirror m.lan,/],
  [section('"m.lan:5000"', `m.lan: ${LOGIN}`, 'm.lan'), /the mirror m.lan:5000,/],
  [section('m.lan', `"*": ${TLS}`), /for "\*" don't apply to the mirror m.lan,/],
  [section('m.lan', `"*": ${LOGIN}`), /login under "\*" is never used/],
  [section('"m.lan:5000"', `"m.lan:5001": ${LOGIN}`), /rename that entry to "m.lan:5000"/],
  [section('"https://m.lan"', `"m.lan:443": ${TLS}`), /rename that entry to "m.lan"/],
  [section('m.lan', `M.lan: ${TLS}`), /rename that entry to "m.lan"/],
  ['registries: { auths: { "https://m.lan:5000": {} } }', /ignores auths: .* entry "m.lan:5000"/],
  [file(registries('"https://me@m.lan"', `quay.io: ${TLS}`)), /the mirror m.lan,/],
  [file(registries('m.lan', `"https://m.lan/": ${TLS}`)), /has a scheme or a path: .* to "m.lan"/],
])('warns that settings miss their host in %s', (text, warning) => {
  expect(warningsFor(text)).toEqual([expect.stringMatching(warning)])
})

it.each([
  section('"https://m.lan:5000"', `"m.lan:5000": ${LOGIN}`),
  section('m.lan', `quay.io: ${LOGIN}, m.lan: {}`),
  section('a.lan, b.lan', `quay.io: ${LOGIN}, b.lan: ${LOGIN}`),
  section('m.lan', `private.lan: ${LOGIN}`),
  section('m.lan', `private.lan: ${LOGIN}`, '*'),
  section('"http://m.lan"', `quay.io: ${TLS}`),
  section('"https://registry-1.docker.io"', `docker.io: ${LOGIN}`, 'docker.io'),
  section('m.lan', `m.lan: ${LOGIN}`, 'm.lan:5000'),
  section('"m.lan:5000"', `"m.lan:5001": ${LOGIN}, "m.lan:5000": {}`),
  section('"https://${secret:mirror}"', `quay.io: ${LOGIN}`),
  `registries: { configs: { "*": ${TLS} } }`,
  file('mirrors: [not, a, mapping]'),
])("doesn't warn about %s", (text) => {
  expect(warningsFor(text)).toEqual([])
})
