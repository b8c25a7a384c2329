import { createHash } from 'node:crypto'
import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import type { K3sCheckGroup } from '../site.ts'
import { pollUntil } from '../poll.ts'

const FOLDER = '/var/lib/rancher/k3s/server/manifests'
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json'
const TLS = '/var/lib/rancher/k3s/server/tls'

const configMapYaml = (name: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: default }\n`

const CLAIM_YAML = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: trial, namespace: default }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
`

const write = (host: Host, name: string, text: string): Promise<void> =>
  host.writeFile(`${FOLDER}/${name}.yaml`, text, 0o600)

/** Returns the table cells of each k3s Addon, read the way Drover reads them. */
const addons = async (host: Host): Promise<readonly (readonly string[])[]> => {
  const files = `--cacert ${TLS}/server-ca.crt --cert ${TLS}/client-admin.crt --key ${TLS}/client-admin.key`
  const path = '/apis/k3s.cattle.io/v1/namespaces/kube-system/addons?includeObject=None'
  const answer = await host.must(`curl -s ${files} -H 'accept: ${TABLE}' 'https://127.0.0.1:6443${path}'`)
  const { columnDefinitions, rows } = JSON.parse(answer) as {
    columnDefinitions: { name: string }[]
    rows: { cells: string[] }[]
  }
  expect(columnDefinitions.map(({ name }) => name)).toEqual(['Name', 'Source', 'Checksum'])
  return rows.map(({ cells }) => cells)
}

const applied = (host: Host, name: string, text: string): Promise<unknown> =>
  pollUntil(`${name} to be applied`, async () => {
    const sum = createHash('sha256').update(text).digest('hex')
    return (await addons(host)).some((cells) => cells[0] === name && cells[2] === sum)
  })

const set = async (host: Host, name: string, text: string): Promise<void> => {
  await write(host, name, text)
  await applied(host, name, text)
}

const listConfigMaps = async (host: Host): Promise<readonly string[]> =>
  (await host.must('kubectl get configmaps -o name'))
    .split('\n')
    .filter((line) => line.includes('trial'))
    .map((line) => line.replace('configmap/', ''))

/** Checks the k3s auto-deploy manifests directory. */
export const autoDeployManifestChecks: K3sCheckGroup = {
  title: 'manifests',
  facts: [
    {
      name: 'a file is applied, and its Addon has its SHA-256',
      check: async ({ server }) => {
        await set(
          server,
          'drover-trial',
          `# a comment\n${configMapYaml('trial-a')}---\n${configMapYaml('trial-b')}`,
        )
        expect(await listConfigMaps(server)).toEqual(['trial-a', 'trial-b'])
      },
    },
    {
      name: 'objects removed from a file are deleted, and all of them if only comments are left',
      check: async ({ server }) => {
        await set(server, 'drover-trial', configMapYaml('trial-b'))
        expect(await listConfigMaps(server)).toEqual(['trial-b'])
        await set(server, 'drover-trial', '# nothing\n# at all\n')
        expect(await listConfigMaps(server)).toEqual([])
      },
    },
    {
      name: 'deleting a file changes nothing',
      check: async ({ server }) => {
        await set(server, 'drover-trial', configMapYaml('trial-c'))
        await server.must(`rm ${FOLDER}/drover-trial.yaml`)
        await set(server, 'drover-later', configMapYaml('trial-d'))
        expect(await listConfigMaps(server)).toEqual(['trial-c', 'trial-d'])
      },
    },
    {
      name: 'a file with a volume claim is applied, although nothing binds the claim',
      check: async ({ server }) => {
        await set(server, 'drover-claim', CLAIM_YAML)
        expect(await server.must('kubectl get pvc -o name')).toBe('persistentvolumeclaim/trial\n')
      },
    },
    {
      name: "an event explains why a file isn't applied",
      check: async ({ server }) => {
        await write(
          server,
          'drover-trial',
          'apiVersion: example.com/v1\nkind: Thing\nmetadata: { name: trial }\n',
        )
        await pollUntil('the event', async () =>
          (
            await server.must(
              'kubectl get events -n kube-system --field-selector involvedObject.name=drover-trial -o json',
            )
          ).includes('failed: the server could not find the requested resource'),
        )
      },
    },
  ],
}
