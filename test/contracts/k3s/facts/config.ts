import { expect } from 'vitest'
import { findNode, type Node } from '../nodes.ts'
import type { K3sCheckGroup, K3sCheck, K3sTestHosts } from '../site.ts'

const serverNode = async ({ server }: K3sTestHosts): Promise<Node> => {
  const node = await findNode(server, server.name)
  if (node === undefined) throw new Error('the server has no Node')
  return node
}

const last: K3sCheck = {
  name: 'config.yaml and config.yaml.d/*.yaml are read in name order and the last value wins; other suffixes are ignored',
  check: async (site) => {
    expect((await serverNode(site)).metadata.name).toBe(site.server.name)
  },
}

const appended: K3sCheck = {
  name: 'a key with + appends to the list of an earlier file',
  check: async (site) => {
    expect((await serverNode(site)).metadata.labels).toMatchObject({
      'from-file': '1',
      both: 'file',
      'from-drop-in': '2',
    })
  },
}

const unknown: K3sCheck = {
  name: 'an unknown key is only warned about',
  check: async ({ server }) => {
    expect(await server.journal('k3s')).toContain(
      'level=warning msg="Unknown flag --nosuchkey found in config.yaml, skipping\\n"',
    )
  },
}

const shown: K3sCheck = {
  name: "the Node's node-args annotation shows the merged options, without the secrets",
  check: async (site) => {
    const text = (await serverNode(site)).metadata.annotations['k3s.io/node-args'] ?? ''
    expect(text).toContain(`"--node-name","${site.server.name}"`)
    expect(text).not.toContain('contract-')
  },
}

/** Checks how k3s merges the config files in /etc/rancher/k3s. */
export const configFileChecks: K3sCheckGroup = {
  title: 'configuration files',
  facts: [last, appended, unknown, shown],
}
