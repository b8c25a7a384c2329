import {
  userSecretSealContext,
  type ClusterResponse,
  type ClusterName,
  type RequestId,
} from '@drover/protocol'
import { readKubeconfigId } from '@drover/protocol/kubeconfig'
import { fromBase64Url, sealSecret, toBase64Url } from '@drover/protocol/node'
import { createFakeIo, type FakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'
import { runCli } from '../program.ts'

const REQUEST = `req-${'a'.repeat(16)}`
const ADMIN = ['kubeconfig', 'home', '--admin-kubeconfig']
const NOT_REVOCABLE =
  "this is the cluster's own admin kubeconfig, which can't be revoked; for one that can, run drover kubeconfig home\n"
const [member] = SAMPLE_CLUSTER.members
if (member === undefined) throw new Error('the cluster has a member')
const TWO: ClusterResponse = {
  ...SAMPLE_CLUSTER,
  members: [
    { ...member, online: false },
    { ...member, host: 'node-2', ip: '10.0.0.12' },
  ],
}

/** Fakes a coordinator that returns a kubeconfig, encrypted to the key in the request. */
const fakeCoordinator = (cluster: ClusterResponse, text: string | null): FakeIo => {
  const request = {
    id: REQUEST,
    kind: 'kubeconfig',
    cluster: 'home',
    state: 'open',
    askedBy: 'me',
    askedAt: 0,
    message: null,
    answer: null,
  }
  const sealed = async (): Promise<string | null> => {
    const key = fromBase64Url((io.bodies[0] as { sealTo: string }).sealTo)
    if (text === null || key === null) return null
    return toBase64Url(
      await sealSecret(
        new TextEncoder().encode(text),
        userSecretSealContext('home' as ClusterName, REQUEST as RequestId),
        key,
      ),
    )
  }
  const io = createFakeIo({
    answers: {
      'GET /api/v1/clusters/home': cluster,
      'POST /api/v1/clusters/home/kubeconfig': request,
      [`GET /api/v1/requests/${REQUEST}`]: async () => ({ ...request, answer: await sealed() }),
    },
  })
  return io
}

it("`drover kubeconfig --admin-kubeconfig` prints the decrypted kubeconfig and says that it can't be revoked", async () => {
  const io = fakeCoordinator(SAMPLE_CLUSTER, 'kind: Config\n')
  expect(await runCli(ADMIN, io)).toBe(0)
  expect(io.said).toEqual({ out: 'kind: Config\n', err: NOT_REVOCABLE })
  expect(io.bodies[0]).toEqual({ sealTo: expect.any(String) as unknown })
})

it('`drover kubeconfig --admin-kubeconfig` prints the date on which the kubeconfig expires', async () => {
  const { cert } = await certificatePair()
  const io = fakeCoordinator(
    SAMPLE_CLUSTER,
    `    client-certificate-data: ${Buffer.from(cert).toString('base64')}\n`,
  )
  expect(await runCli(ADMIN, io)).toBe(0)
  expect(io.said.err).toMatch(
    /\nvalid until 20\d\d-\d\d-\d\d; before that, get a new one with drover kubeconfig home --admin-kubeconfig\n$/,
  )
})

it('`drover kubeconfig --admin-kubeconfig` suggests another server when the kubeconfig points to an offline one', async () => {
  const io = fakeCoordinator(TWO, 'kind: Config\n')
  expect(await runCli(ADMIN, io)).toBe(0)
  expect(io.said).toEqual({
    out: 'kind: Config\n',
    err: `${NOT_REVOCABLE}this kubeconfig points to 10.0.0.11, but node-1 is unreachable; to go through node-2 instead, run drover kubeconfig home --server node-2 --admin-kubeconfig\n`,
  })
})

it('`drover kubeconfig --admin-kubeconfig` uses the server given with --server', async () => {
  const io = fakeCoordinator(TWO, 'kind: Config\n')
  expect(await runCli([...ADMIN, '--server', 'node-2'], io)).toBe(0)
  expect([io.bodies[0], io.said.err]).toEqual([
    { sealTo: expect.any(String) as unknown, server: 'node-2' },
    NOT_REVOCABLE,
  ])
})

it('`drover kubeconfig --admin-kubeconfig` times out after three minutes and suggests another server if there is no response', async () => {
  const io = fakeCoordinator(TWO, null)
  expect(await runCli([...ADMIN, '--server', 'node-1'], io)).toBe(1)
  expect(io.said.err).toContain("node-1 hasn't answered within 3 min")
  expect(io.said.err).toContain('choose another server, or leave out --server')
})

const OWN_TOKEN = {
  id: 'aaaaaaaaaa',
  name: 'anna',
  cluster: null,
  createdBy: null,
  createdAt: 0,
  expiresAt: 7_200_000,
  revokedAt: null,
}
const ANNA = {
  id: 'kc-0123456789abcdef',
  cluster: 'home',
  user: 'anna',
  kubernetesUser: 'drover:anna:kc-0123456789abcdef',
  role: 'edit',
  state: 'active',
  issuedBy: 'me',
  issuedAt: 0,
  expiresAt: 7_200_000,
  revokedBy: null,
  revokedAt: null,
}

it('`drover kubeconfig --role` sends only a certificate request, and prints the key in the kubeconfig', async () => {
  const issued = { ...ANNA, server: 'https://10.0.0.11:6443', ca: 'ca', certificate: 'cert' }
  const io = createFakeIo({
    answers: {
      'GET /api/v1/clusters/home': SAMPLE_CLUSTER,
      'POST /api/v1/clusters/home/kubeconfigs': issued,
    },
  })
  expect(await runCli('kubeconfig home --role edit --user anna --for 2h -o json'.split(' '), io)).toBe(0)
  const { request, ...others } = io.bodies[0] as { request: string }
  expect(readKubeconfigId(request, 'anna')).not.toBeNull()
  expect(others).toEqual({ role: 'edit', user: 'anna', forMinutes: 120 })
  expect(JSON.parse(io.said.out)).toEqual({
    ...ANNA,
    revocable: true,
    kubeconfig: expect.stringContaining(`client-key-data: ${btoa('-----BEGIN PRIVATE KEY--')}`) as unknown,
  })
  expect(io.said.err).toContain(`drover kubeconfig home --revoke ${ANNA.id}`)
})

const runPlain = async (role: string, issued: object) => {
  const io = createFakeIo({
    answers: {
      'GET /api/v1/access/own': { ...OWN_TOKEN, role },
      'GET /api/v1/clusters/home': SAMPLE_CLUSTER,
      'POST /api/v1/clusters/home/kubeconfigs': issued,
    },
  })
  return { code: await runCli(['kubeconfig', 'home'], io), io }
}

it.each([
  ['admin', { role: 'admin', everyday: true }],
  ['operator', { role: 'view' }],
])('plain `drover kubeconfig` prints a revocable one for the role %s', async (role, body) => {
  const issued = { ...ANNA, server: 'https://10.0.0.11:6443', ca: 'ca', certificate: 'cert' }
  const { code, io } = await runPlain(role, issued)
  expect([code, io.bodies.filter(Boolean)]).toEqual([
    0,
    [{ ...body, request: expect.any(String) as unknown }],
  ])
  expect(io.said.out).toContain('client-key-data')
  expect(io.said.err).toContain(`drover kubeconfig home --revoke ${ANNA.id}`)
})

it('if no server can issue one, `drover kubeconfig` fails and offers the admin kubeconfig', async () => {
  const { code, io } = await runPlain(
    'admin',
    new CliError(1, 'the API is down', { code: 'kubeconfig.unavailable' }),
  )
  expect([code, io.said.out]).toEqual([1, ''])
  expect(io.said.err).toContain('drover kubeconfig home --admin-kubeconfig --to home-admin.kubeconfig')
})

it('`drover kubeconfig --list` and `--revoke` print a table, or JSON', async () => {
  const answers = {
    'GET /api/v1/clusters/home/kubeconfigs': [ANNA],
    'DELETE /api/v1/clusters/home/kubeconfigs/anna': [{ ...ANNA, state: 'revoked' }],
  }
  const list = createFakeIo({ answers })
  const revoke = createFakeIo({ answers })
  await runCli(['kubeconfig', 'home', '--list', '-o', 'json'], list)
  await runCli(['kubeconfig', 'home', '--revoke', 'anna'], revoke)
  expect(JSON.parse(list.said.out)).toEqual([ANNA])
  expect(revoke.said.out).toMatch(/kc-0123456789abcdef +anna +edit +revoked/)
})

it.each([
  ['--for 5m', 2],
  ['--for 8d', 2],
  ['--role root', 2],
  ['--list --merge', 2],
  ['--admin-kubeconfig --role view', 2],
  [`--role view --to ${import.meta.filename}`, 1],
])('`drover kubeconfig %s` fails before it sends a request', async (args, code) => {
  const io = createFakeIo({ answers: {} })
  expect([await runCli(['kubeconfig', 'home', ...args.split(' ')], io), io.bodies]).toEqual([code, []])
})
