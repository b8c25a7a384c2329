import { expect } from 'vitest'
import { writeK3sConfigFile } from '../install.ts'
import { K3S_TOKEN_SECRETS, type K3sCheckGroup, type K3sCheck, type K3sTestHosts } from '../site.ts'
import { resetK3sHost, runK3sOnce } from '../run-k3s-once.ts'

type Case = {
  readonly name: string
  readonly args: string
  readonly config: (site: K3sTestHosts) => string
  readonly logPattern: RegExp
  /** The expected exit code, or 'goes on' if k3s keeps running. */
  readonly exit: number | 'goes on'
}

const server = (site: K3sTestHosts): string =>
  `server: https://${site.server.address}:6443\nnode-ip: ${site.spare.address}\nflannel-iface: eth0\n`
const WRONG_HASH = `K10${'a'.repeat(64)}`
const dead = (site: K3sTestHosts): string => site.server.address.replace(/\d+$/, '199')
const FAILED = 'level=fatal msg="Error: preparing server: failed to bootstrap cluster data: '

const CASES: readonly Case[] = [
  {
    name: 'an agent without a token',
    args: 'agent',
    config: server,
    logPattern: /level=fatal msg="Error: --token is required"/,
    exit: 1,
  },
  {
    name: 'an agent without a server',
    args: 'agent',
    config: () => 'token: x\n',
    logPattern: /level=fatal msg="Error: --server is required"/,
    exit: 1,
  },
  {
    name: 'an agent with a wrong token',
    args: 'agent',
    config: (site) => `${server(site)}token: wrong\n`,
    logPattern:
      /level=info msg="Waiting to retrieve agent configuration; server is not ready: failed to retrieve configuration from server: not authorized"/,
    exit: 'goes on',
  },
  {
    name: "an agent with the server's token, where agents have their own",
    args: 'agent',
    config: (site) => `${server(site)}token: ${K3S_TOKEN_SECRETS.server}\n`,
    logPattern: /server is not ready: failed to retrieve configuration from server: not authorized"/,
    exit: 'goes on',
  },
  {
    name: 'an agent with a wrong CA hash',
    args: 'agent',
    config: (site) => `${server(site)}token: ${WRONG_HASH}::node:${K3S_TOKEN_SECRETS.agent}\n`,
    logPattern:
      /level=error msg="Failed to validate connection to cluster at https:\/\/[0-9.]+:6443: token CA hash does not match the Cluster CA certificate hash: a{64} != [0-9a-f]{64}"/,
    exit: 'goes on',
  },
  {
    name: 'an agent whose server is unreachable',
    args: 'agent',
    config: (site) => `${server(site).replace(site.server.address, dead(site))}token: x\n`,
    logPattern:
      /level=error msg="Failed to validate connection to cluster at https:\/\/[0-9.]+:6443: failed to get CA certs: Get \\"https:\/\/127\.0\.0\.1:6444\/cacerts\\": /,
    exit: 'goes on',
  },
  {
    name: 'a joining server with a wrong token',
    args: 'server',
    config: (site) => `${server(site)}token: wrong\n`,
    logPattern: new RegExp(`${FAILED}not authorized"`),
    exit: 1,
  },
  {
    // Without a token, the server creates its own cluster instead of joining.
    name: 'a joining server without a token',
    args: 'server',
    config: server,
    logPattern:
      /Datastore connection validated successfully, proceeding with bootstrap data generation[^]*generated self-signed CA certificate/,
    exit: 'goes on',
  },
  {
    name: 'a missing token file',
    args: 'agent',
    config: (site) => `${server(site)}token-file: /etc/rancher/k3s/none\n`,
    logPattern: /level=info msg="Waiting for file \\"\/etc\/rancher\/k3s\/none\\" to be created\\n"/,
    exit: 'goes on',
  },
  {
    name: "a flannel-iface that doesn't exist",
    args: 'agent',
    config: (site) => `${server(site).replace('eth0', 'nosuch')}token: ${K3S_TOKEN_SECRETS.agent}\n`,
    logPattern:
      /level=fatal msg="Error: unable to find interface nosuch: route ip\+net: no such network interface"/,
    exit: 1,
  },
  {
    name: 'a joining server with a wrong CA hash',
    args: 'server',
    config: (site) => `${server(site)}token: ${WRONG_HASH}::server:${K3S_TOKEN_SECRETS.server}\n`,
    logPattern: new RegExp(
      `${FAILED}failed to check if bootstrap data has been initialized: failed to validate token: token CA hash does not match the Cluster CA certificate hash: a{64} != [0-9a-f]{64}"`,
    ),
    exit: 1,
  },
  {
    name: 'a joining server whose peer is unreachable',
    args: 'server',
    config: (site) => `${server(site).replace(site.server.address, dead(site))}token: x\n`,
    logPattern: new RegExp(
      `${FAILED}failed to check if bootstrap data has been initialized: failed to validate token: failed to get CA certs: Get \\\\"https://[0-9.]+:6443/cacerts\\\\": dial tcp [0-9.]+:6443: connect: no route to host"`,
    ),
    exit: 1,
  },
  {
    name: 'a label that kubelet may not set',
    args: 'agent',
    config: (site) =>
      `${server(site)}token: ${K3S_TOKEN_SECRETS.agent}\nnode-label: ["node-role.kubernetes.io/x=1"]\n`,
    logPattern:
      /kubelet exited: failed to validate kubelet flags: unknown 'kubernetes\.io' or 'k8s\.io' labels specified with --node-labels: \[node-role\.kubernetes\.io\/x\]/,
    exit: 0,
  },
  {
    name: 'an unclosed list in YAML',
    args: 'server',
    config: () => 'disable: [traefik\n',
    logPattern: /level=fatal msg="yaml: line 1: did not find expected ',' or ']'"/,
    exit: 1,
  },
  {
    name: 'two colons in YAML',
    args: 'server',
    config: () => 'a: b: c\n',
    logPattern: /level=fatal msg="yaml: mapping values are not allowed in this context"/,
    exit: 1,
  },
  {
    name: 'an unknown flag on the command line',
    args: 'server --nosuchflag',
    config: () => '',
    logPattern: /flag provided but not defined: -nosuchflag/,
    exit: 1,
  },
]

const asFact = (one: Case): K3sCheck => ({
  name: `${one.name}: ${one.exit === 'goes on' ? 'logs the error and keeps running' : `exit code ${one.exit}`}`,
  check: async (site) => {
    await resetK3sHost(site.spare)
    await writeK3sConfigFile(site.spare, 'config.yaml', one.config(site))
    const trial = await runK3sOnce(site.spare, {
      args: one.args,
      until: one.exit === 'goes on' ? one.logPattern : 'its end',
    })
    expect(trial.text).toMatch(one.logPattern)
    expect(trial.running ? 'goes on' : trial.code).toBe(one.exit)
  },
})

/** Checks the log messages and exit codes of k3s when it can't start or join. */
export const startupFailureChecks: K3sCheckGroup = { title: 'refusals', facts: CASES.map(asFact) }
