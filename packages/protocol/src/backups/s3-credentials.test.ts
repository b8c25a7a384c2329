import { expect, it } from 'vitest'
import { parseS3Credentials, s3CredentialsFrom } from './s3-credentials.ts'

const KEYS = { accessKeyId: 'AKIA1', secretAccessKey: 'a/b+c=' }
const PROFILES =
  '[old]\naws_access_key_id=X\naws_secret_access_key=Y\n[new]\naccess_key_id = AKIA1\nsecret_key = a/b+c=\n'

it.each([
  'export AWS_ACCESS_KEY_ID=AKIA1 # rotated\r\n#AWS_SECRET_ACCESS_KEY=old\r\nexport AWS_SECRET_ACCESS_KEY="a/b+c="\r\n',
  '[backup]\ntype = s3\naccess_key_id = AKIA1\nsecret_access_key = a/b+c=\nsession_token =\n',
  'export AWS_ACCESS_KEY_ID=AKIA1 AWS_SECRET_ACCESS_KEY=a/b+c=',
  PROFILES.replace('new', 'default'),
  "etcd-s3: true\netcd-s3-access-key: AKIA1\netcd-s3-secret-key: 'a/b+c='\n",
  '{"AccessKey":{"AccessKeyId":"AKIA1","SecretAccessKey":"a\\/b+c="}}',
  'Access key ID,Secret access key\nAKIA1,a/b+c=\n',
  '"User";"Access key ID";"Secret access key"\n"me";"AKIA1";"a/b+c="\n;;\n',
])('finds the keys in %j', (text) => {
  expect(parseS3Credentials(text)).toEqual(KEYS)
})

it.each(['x#y', 'x;y', 'x{y}', 'x\\/y'])('the secret %s is read exactly', (secret) => {
  for (const value of [secret, `'${secret}'`])
    expect(parseS3Credentials(`access_key = A\nsecret_key = ${value}`).secretAccessKey).toBe(secret)
})

it.each(['x y', 'x"y', "'x''y'", '"x\\u002By"', '"x\\"y"'])(
  'the secret %s is refused instead of misread',
  (value) => {
    expect(() => parseS3Credentials(`access_key: A\nsecret_key: ${value}`)).toThrow('exact key')
  },
)

it.each([
  ['', 'no AWS_ACCESS_KEY_ID'],
  ['AWS_ACCESS_KEY_ID=AKIA1', 'no AWS_SECRET_ACCESS_KEY'],
  ['AWS_ACCESS_KEY_ID=“AKIA1”\nAWS_SECRET_ACCESS_KEY=x', "aren't ASCII"],
  [PROFILES, 'profiles old, new'],
  ['Access key ID,Secret access key\nA,B\nC,D', 'several keys'],
])('refuses %j', (text, cause) => {
  expect(() => parseS3Credentials(text)).toThrow(cause)
})

it('a file wins over the variables, and AWS_PROFILE chooses its section', () => {
  const env = {
    AWS_ACCESS_KEY_ID: 'A',
    AWS_SECRET_ACCESS_KEY: 'B',
    AWS_SESSION_TOKEN: '',
    AWS_PROFILE: 'new',
  }
  expect(s3CredentialsFrom(PROFILES, env)).toEqual(KEYS)
  expect(s3CredentialsFrom(null, env)).toEqual({ accessKeyId: 'A', secretAccessKey: 'B' })
})
