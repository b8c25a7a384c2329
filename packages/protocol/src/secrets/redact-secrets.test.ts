import { describe, expect, it } from 'vitest'
import { redactSecrets } from './redact-secrets.ts'

const HASH = '4afca6260bbe3f4131412d6df1a9f4928a3c2801de314290c2e1bb82a2f1a9d3'

describe('redactSecrets', () => {
  it.each([
    ['a complete server token', `token K10${HASH}::server:secret-word given`, 'token [secret] given'],
    ['a bootstrap token', 'use abcdef.0123456789abcdef now', 'use [secret] now'],
    ["a token of Drover's", 'drvj1_abcdefghij_klmnopqrst_abcd', '[secret]'],
    ['a PEM block', 'x -----BEGIN EC PRIVATE KEY-----\nMHc\n-----END EC PRIVATE KEY----- y', 'x [secret] y'],
    ['a PEM block that was cut', '-----BEGIN PRIVATE KEY-----\nMHc', '[secret]'],
    ['a bearer header', 'Authorization: Bearer abcdef0123456789', 'Authorization: Bearer [secret]'],
    ['a key of a kubeconfig', 'client-key-data: LS0tLS1CRUdJTg==', 'client-key-data: [secret]'],
    ['a variable', 'env K3S_TOKEN=abcdefgh12345678 K3S_URL=x', 'env K3S_TOKEN=[secret] K3S_URL=x'],
    ['a flag', 'k3s server --token=abcdefgh --tls-san x', 'k3s server --token=[secret] --tls-san x'],
    [
      'a flag and its value',
      'k3s agent --agent-token word --node-ip x',
      'k3s agent --agent-token [secret] --node-ip x',
    ],
    ['a field of JSON', '{"token":"abcdefgh","x":1}', '{"token":"[secret]","x":1}'],
    [
      'a field of JSON in a log line',
      String.raw`msg="{\"password\":\"a b\"}"`,
      String.raw`msg="{\"password\":\"[secret]\"}"`,
    ],
    ['a password with a quote in it', String.raw`password="a\"b" x`, 'password="[secret]" x'],
    [
      'the password of MySQL',
      'mysql://k3s:hunter2@tcp(10.0.0.5:3306)/k3s',
      'mysql://k3s:[secret]@tcp(10.0.0.5:3306)/k3s',
    ],
    [
      'the same without a scheme',
      'dsn k3s:hunter2@tcp(10.0.0.5:3306)/k3s',
      'dsn k3s:[secret]@tcp(10.0.0.5:3306)/k3s',
    ],
    ['the password of PostgreSQL', 'postgres://u:p%40ss@10.0.0.5/k3s', 'postgres://u:[secret]@10.0.0.5/k3s'],
    ['a connection string', 'host=db password=hunter2 dbname=k3s', 'host=db password=[secret] dbname=k3s'],
    [
      'keys of S3',
      '--etcd-s3-access-key=AKIA1 --etcd-s3-secret-key=x/y+z',
      '--etcd-s3-access-key=[secret] --etcd-s3-secret-key=[secret]',
    ],
    [
      'keys of AWS',
      'AWS_SECRET_ACCESS_KEY=x/y AWS_ACCESS_KEY_ID=AKIA',
      'AWS_SECRET_ACCESS_KEY=[secret] AWS_ACCESS_KEY_ID=[secret]',
    ],
    [
      'a new key of Secrets',
      'msg="Adding secrets-encryption key:  [{aescbckey-2026-12-20T19:00:00Z cGxhaW4ga2V5IG9mIDMyIGJ5dGVz}]"',
      'msg="Adding secrets-encryption key:  [{aescbckey-2026-12-20T19:00:00Z [secret]}]"',
    ],
    ['the token of a service account', 'got eyJhbGciOiJSUzI1.eyJpc3MiOiJr.c2lnbmF0 x', 'got [secret] x'],
  ])('redactSecrets masks %s', (_name, text, masked) => {
    expect(redactSecrets(text, [])).toBe(masked)
  })

  it('masks explicitly listed secrets, longest first', () => {
    expect(redactSecrets('one-two one-two-three', ['one-two', 'one-two-three'])).toBe('[secret] [secret]')
  })

  it.each(['a', '-', 'a:', '://', '-eyJ', 'x.', 'token=', 'A1b2+/'])(
    "redactSecrets doesn't hang on a 500 kB line of repeated %j",
    (part) => {
      const text = part.repeat(500_000 / part.length)
      expect(redactSecrets(`${text} password=hunter2`, [])).toMatch(/ password=\[secret\]$/)
    },
  )

  it('leaves ordinary words, hashes and short values unmasked', () => {
    for (const text of [
      `sha256 ${HASH} at 10.0.0.11:6443, v1.36.2+k3s1, k3s.start`,
      'https://10.0.0.11:6443/v1-k3s/readyz: 500 Internal Server Error',
      'level=info msg="Server node token is available at /var/lib/rancher/k3s/server/token"',
      'bootstrap token expired, token-ttl=24h; see https://docs.k3s.io/cli/token',
    ])
      expect(redactSecrets(text, ['abc'])).toBe(text)
  })
})
