import { randomBytes } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { K3S_LAYOUT, type StepKind, textDigest, type TypedOrder } from '@drover/protocol'
import { comparableDigest, renderSecretOptions, SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import { findSecretReferences } from '@drover/protocol/secrets'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import {
  fakeHostAt,
  orderForCase,
  STEP_TEST_PARAMS,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { createFakeHost, setK3sStartFailure } from '@drover/test/kit/fake-host/fake-host.ts'
import { k3sLogLine } from '@drover/test/kit/host-model/k3s.ts'
import { expect, it } from 'vitest'
import { readK3sConfigFact } from '../../facts/readers/config.ts'
import { readK3sFact } from '../../facts/readers/k3s.ts'
import { interceptMutations } from '../../host/intercept-mutations.ts'
import { readChangedFiles } from '../../host/read/changed-files.ts'
import { readFoundFiles } from '../../inventory/traits/k3s-files.ts'

const fresh = createPreparedHostFactory()
const running = (): Promise<string> => fresh('kubeconfig.read')
const AUDIT = '/etc/rancher/k3s/audit.yaml'
const CA = '/etc/rancher/k3s/certs/ca.crt'
const REGISTRIES = '/etc/rancher/k3s/registries.yaml'
const DROP_IN = `${K3S_LAYOUT.data}/agent/etc/kubelet.conf.d/50-mine.conf`
const PASSWORD = 'a "b": #c'

/** Each order has an ID of its own, or the journal would answer it with the previous result. */
const orderOf = (kind: StepKind, change: object = {}): TypedOrder =>
  ({
    ...orderForCase(kind),
    id: `ord-${randomBytes(8)
      .toString('hex')
      .replaceAll(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)))}`,
    params: { ...STEP_TEST_PARAMS[kind], ...change },
  }) as TypedOrder

const deliver = (root: string, contents: Readonly<Record<string, string>>, options: object = {}) => {
  const files = Object.entries(contents).map(([path, text]) => ({
    path,
    sha256: textDigest(text),
    ...(findSecretReferences(text).length === 0 ? {} : { secrets: { login: 1 } }),
  }))
  const origin = (url: string): Uint8Array | null => {
    const text = Object.values(contents).find((one) => url.endsWith(textDigest(one)))
    return text === undefined || text === 'lost' ? null : Buffer.from(text)
  }
  return executeStepOnFakeHost({
    root,
    order: orderOf('k3s.config', { files, config: { ...STEP_TEST_PARAMS['k3s.config'].config, ...options } }),
    host: createFakeHost({ root, origin }),
    secrets: { ...STEP_TEST_SECRETS, 'named:login': PASSWORD },
  })
}

const textOf = (root: string, path: string): string | null =>
  existsSync(`${root}${path}`) ? readFileSync(`${root}${path}`, 'utf8') : null

/** Writes a file as a person would, before k3s last started or after it. */
const put = (root: string, [path, text]: readonly [string, string], seconds = 0): void => {
  mkdirSync(dirname(`${root}${path}`), { recursive: true })
  writeFileSync(`${root}${path}`, text)
  utimesSync(`${root}${path}`, seconds, seconds)
}

/** Restarts a k3s that doesn't come up while its audit policy is broken. */
const restart = (root: string) => {
  const host = interceptMutations(fakeHostAt(root), (name, _what, go) => {
    const line = k3sLogLine('error', 'Shutdown request received: "apiserver exited: failed decoding"')
    if (name === 'units.restart' || name === 'units.start')
      setK3sStartFailure(root, textOf(root, AUDIT) === 'broken' ? line : null)
    return go()
  })
  return executeStepOnFakeHost({ root, order: orderOf('k3s.start'), host })
}

const isCurrent = async (root: string): Promise<unknown> => (await readK3sFact(fakeHostAt(root)))?.current

it('an added, changed or removed file needs a restart, and files of others stay', async () => {
  const root = await running()
  put(root, [CA, 'theirs'])
  for (const contents of [{ [AUDIT]: 'a', [DROP_IN]: 'b' }, { [AUDIT]: 'c', [DROP_IN]: 'b' }, {}]) {
    expect(await deliver(root, contents)).toMatchObject({ type: 'DONE' })
    expect([AUDIT, DROP_IN].flatMap((path) => textOf(root, path) ?? [])).toEqual(Object.values(contents))
    expect(await isCurrent(root)).toBe(false)
    await restart(root)
    await deliver(root, contents)
    expect(await isCurrent(root)).toBe(true)
  }
  expect(textOf(root, CA)).toBe('theirs')
})

it('secrets reach files and options as text that only root reads, and no fact has them', async () => {
  const root = await running()
  const options = { 'etcd-s3-secret-key': 'key-${secret:login}' }
  const contents = {
    [REGISTRIES]: 'password: ${secret:login}\n',
    [SECRET_OPTIONS_PATH]: renderSecretOptions(options) ?? '',
  }
  await deliver(root, contents, options)
  expect(textOf(root, REGISTRIES)).toBe(`password: ${JSON.stringify(PASSWORD)}\n`)
  expect(textOf(root, SECRET_OPTIONS_PATH)).toContain(
    `etcd-s3-secret-key: ${JSON.stringify(`key-${PASSWORD}`)}\n`,
  )
  expect(statSync(`${root}${REGISTRIES}`).mode & 0o777).toBe(0o600)
  const fact = await readK3sConfigFact(fakeHostAt(root))
  expect(fact?.overridden).toEqual({})
  expect(fact?.files?.[REGISTRIES]).toEqual({
    sha256: textDigest(contents[REGISTRIES]),
    secrets: { login: 1 },
  })
  expect(JSON.stringify(fact)).not.toContain('#c')
})

it.each([
  ['before k3s started', 0, true],
  ['after k3s started', 2 ** 32, false],
])('an equal registries.yaml that was written %s is taken over as it is', async (_when, seconds, isRead) => {
  const root = await running()
  const theirs = '# theirs\nmirrors: { a.lan: { endpoint: [b.lan] } }\n'
  const ours = 'mirrors:\n  a.lan:\n    endpoint: ["b.lan"]\n'
  put(root, [REGISTRIES, theirs], seconds)
  const context = { host: fakeHostAt(root), data: K3S_LAYOUT.data, state: '', now: () => 0, fresh: false }
  expect((await readFoundFiles(context)).files[REGISTRIES]).toEqual({
    match: comparableDigest(REGISTRIES, ours),
    ...(isRead ? {} : { unread: true }),
  })
  await deliver(root, { [REGISTRIES]: ours })
  expect([textOf(root, REGISTRIES), await isCurrent(root)]).toEqual([theirs, isRead])
})

it('a file that was edited by hand is drift, and is written again', async () => {
  const root = await running()
  await deliver(root, { [AUDIT]: 'a' })
  await restart(root)
  put(root, [AUDIT, 'edited'])
  expect(await readChangedFiles(fakeHostAt(root), 'server')).toEqual([AUDIT])
  await deliver(root, { [AUDIT]: 'a' })
  expect([textOf(root, AUDIT), await isCurrent(root)]).toEqual(['a', false])
})

it('a rollback restores changed, removed and overwritten files, and removes added ones', async () => {
  const root = await running()
  await deliver(root, { [AUDIT]: 'a', [DROP_IN]: 'b' })
  await restart(root)
  put(root, [REGISTRIES, 'theirs'])
  const before = await readK3sConfigFact(fakeHostAt(root))
  await deliver(root, { [AUDIT]: 'broken', [REGISTRIES]: 'ours', [CA]: 'new' })
  expect(await restart(root)).toMatchObject({ code: 'k3s.rolled-back' })
  expect([AUDIT, DROP_IN, REGISTRIES, CA].map((path) => textOf(root, path))).toEqual([
    'a',
    'b',
    'theirs',
    null,
  ])
  expect(await readK3sConfigFact(fakeHostAt(root))).toEqual(before)
  expect([await readChangedFiles(fakeHostAt(root), 'server'), await isCurrent(root)]).toEqual([[], true])
})

it('a refused path, a link, a missing file or a failed download changes nothing', async () => {
  const root = await running()
  mkdirSync(`${root}/srv`, { recursive: true })
  symlinkSync('../../../srv', `${root}${dirname(CA)}`)
  for (const path of ['/etc/rancher/k3s/../../motd', K3S_LAYOUT.serverToken, CA])
    expect(await deliver(root, { [AUDIT]: 'a', [path]: 'b' })).toMatchObject({ code: 'k3s.file' })
  expect(await deliver(root, {}, { 'kube-apiserver-arg': [`audit-policy-file=${AUDIT}`] })).toMatchObject({
    code: 'k3s.file',
    message: expect.stringContaining(`${AUDIT}, which doesn't exist`) as string,
  })
  expect(await deliver(root, { [AUDIT]: 'a', [DROP_IN]: 'lost' })).toMatchObject({ code: 'binary.origin' })
  expect([textOf(root, AUDIT), textOf(root, '/srv/ca.crt'), await isCurrent(root)]).toEqual([
    null,
    null,
    true,
  ])
})

it.each([
  ['k3s.uninstall', null],
  ['k3s.release', 'a'],
] as const)('after %s, a delivered file is %s', async (kind, expected) => {
  const root = await running()
  await deliver(root, { [CA]: 'a' })
  expect(await executeStepOnFakeHost({ root, order: orderOf(kind) })).toMatchObject({ type: 'DONE' })
  expect(textOf(root, CA)).toBe(expected)
})
