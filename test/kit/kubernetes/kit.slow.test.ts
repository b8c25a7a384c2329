import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster, type TestCluster } from './cluster.ts'
import { hasKubernetes } from './programs.ts'
import { until } from './until.ts'

const APPLICATION = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: db }
spec:
  nodeSelector: { kubernetes.io/hostname: two }
  containers: [{ name: db, image: db }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`

describe.runIf(hasKubernetes('the Kubernetes kit'))('the Kubernetes kit', () => {
  let cluster: TestCluster
  beforeAll(async () => void (cluster = await startCluster()))
  afterAll(() => cluster.stop())

  it("a pod starts with its claim's folder on its host, and deleting both stops it and removes the folder", async () => {
    const folders: string[] = []
    const stopped: string[] = []
    cluster.hooks.start = (_, { data = '' }) => void folders.push(data)
    cluster.hooks.stop = ({ metadata }) => stopped.push(metadata.name)
    await cluster.apply(APPLICATION)
    await cluster.kubectl('wait --for=condition=Ready --timeout=3m pod/db')
    expect(folders).toEqual([expect.stringContaining(cluster.hostOf('two').root)])
    await cluster.kubectl('delete -f -', APPLICATION)
    await until('the folder is removed', () => !folders.some((folder) => existsSync(folder)))
    expect(stopped).toEqual(['db'])
  })

  it("a step on a host changes the API server's objects", async () => {
    expect(await cluster.hostOf('one').runStep('node.cordon')).toMatchObject({ type: 'DONE' })
    expect(await cluster.get('/api/v1/nodes/two')).toMatchObject({ spec: { unschedulable: true } })
  })
})
