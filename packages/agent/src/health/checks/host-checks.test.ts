import { mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import { expect, it } from 'vitest'
import { buildKubeNode, createHealthHost, GIB } from '../../../../../test/kit/resident/health-host.ts'
import { checkBoot, createInstallationCheck } from './installation.ts'
import { checkNode } from './node.ts'
import { checkDisk, checkInodes } from './resources.ts'

it.each([
  [16, 0.7, 'failed'],
  [16, 1, 'passed'],
  [2048, 1.5, 'failed'],
  [2048, 40, 'passed'],
])('a disk of %d GB with %d GB free has %s', async (total, free, status) => {
  const { state, context } = createHealthHost()
  state.capacity.bytes = { total: total * GIB, free: free * GIB }
  expect((await checkDisk(await context())).status).toBe(status)
})

it('a read-only root fails only if the data folder is on it', async () => {
  const { write, context } = createHealthHost()
  const root = '1 0 8:1 / / rw - ext4 /dev/sda1 ro,errors=remount-ro\n'
  write('/proc/1/mountinfo', root)
  expect(await checkDisk(await context())).toMatchObject({ reason: 'DiskReadOnly', subject: K3S_LAYOUT.data })
  write('/proc/1/mountinfo', `${root}2 1 8:2 / /var rw - ext4 /dev/sda2 rw,errors=remount-ro\n`)
  expect((await checkDisk(await context())).status).toBe('passed')
})

it.each([
  [1e6, 10, 'InodesExhausted'],
  [0, 0, undefined],
])('a file system with %d inodes, %d of them free, gives %s', async (total, free, reason) => {
  const { state, context } = createHealthHost()
  state.capacity.inodes = { total, free }
  expect((await checkInodes(await context())).reason).toBe(reason)
})

it('a disabled or masked unit is named, also that of the Drover agent', async () => {
  const { root, write, context } = createHealthHost()
  const units = '/etc/systemd/system'
  const check = async () => checkBoot(await context())
  write(`${units}/k3s.service`, '[Service]')
  write(`${units}/drover-agent.service`, '[Service]')
  expect(await check()).toMatchObject({ reason: 'K3sDisabled', evidence: 'k3s.service is disabled' })
  mkdirSync(`${root}${units}/multi-user.target.wants`)
  symlinkSync('../k3s.service', `${root}${units}/multi-user.target.wants/k3s.service`)
  expect((await check()).reason).toBe('DroverAgentDisabled')
  write(`${units}/multi-user.target.wants/drover-agent.service`, '')
  expect((await check()).status).toBe('passed')
  rmSync(`${root}${units}/k3s.service`)
  symlinkSync('/dev/null', `${root}${units}/k3s.service`)
  expect((await check()).evidence).toBe('k3s.service is masked')
})

it('a binary that is missing, or of another release than the running one, fails', async () => {
  const { state, write, serve, context } = createHealthHost()
  const check = createInstallationCheck()
  serve('/api/v1/nodes/node-1', buildKubeNode(1))
  expect((await check(await context())).reason).toBe('BinaryReplaced')
  write(K3S_LAYOUT.binary, 'old')
  expect((await check(await context())).status).toBe('passed')
  write(K3S_LAYOUT.binary, 'newer')
  state.binaryVersion = 'v1.37.0+k3s1'
  expect((await check(await context())).evidence).toBe(
    'v1.36.2+k3s1 is running, and /usr/local/bin/k3s is v1.37.0+k3s1',
  )
})

const READY = { type: 'Ready', status: 'True' }
const notReady = (message: string) => ({ ...READY, status: 'False', message })

it.each([
  [undefined, [READY, { type: 'EtcdIsVoter', status: 'True' }]],
  ['DiskPressure', [READY, { type: 'DiskPressure', status: 'True' }]],
  ['ContainerRuntimeDown', [notReady('container runtime is down')]],
  ['NetworkPluginNotReady', [notReady('NetworkReady=false reason:NetworkPluginNotReady')]],
  ['NodeNotReady', [notReady('node is shutting down')]],
])("a Node's conditions give %s", async (reason, conditions) => {
  const { serve, context } = createHealthHost()
  serve('/api/v1/nodes/node-1', buildKubeNode(1, conditions))
  expect((await checkNode(await context())).reason).toBe(reason)
})

it('a Ready Node that no cloud controller has initialized is a fault', async () => {
  const { serve, context } = createHealthHost()
  const taints = [{ key: 'node.cloudprovider.kubernetes.io/uninitialized', effect: 'NoSchedule' }]
  serve('/api/v1/nodes/node-1', { ...buildKubeNode(1), spec: { taints } })
  expect((await checkNode(await context())).reason).toBe('NodeUninitialized')
})

it('a Node without a network plugin lacks a CNI if flannel is off', async () => {
  const { write, serve, context } = createHealthHost()
  serve('/api/v1/nodes/node-1', buildKubeNode(1, [notReady('reason:NetworkPluginNotReady')]))
  write(`${K3S_LAYOUT.data}/agent/etc/containerd/config.toml`, 'version = 3\n')
  expect((await checkNode(await context())).reason).toBe('CNIMissing')
})

it('a frozen containerd is a fault while the Node is still Ready, unless k3s uses another runtime', async () => {
  const { state, write, serve, context } = createHealthHost()
  serve('/api/v1/nodes/node-1', buildKubeNode(1))
  write('/run/k3s/containerd/io.containerd.runtime.v2.task/k8s.io', '')
  expect((await checkNode(await context())).status).toBe('passed')
  state.isContainerdResponding = false
  expect((await checkNode(await context())).reason).toBe('ContainerRuntimeDown')
  const settings = { 'container-runtime-endpoint': ['/run/crio/crio.sock'] }
  expect((await checkNode(await context({ settings }))).status).toBe('passed')
})

it('a deleted Node and a silent kubelet are named, but an API error is neither', async () => {
  const { state, serve, context } = createHealthHost()
  expect((await checkNode(await context())).reason).toBe('NodeMissing')
  serve('/api/v1/nodes/node-1', '', 503)
  await expect(checkNode(await context())).rejects.toThrow('HTTP 503')
  state.isKubeletHealthy = false
  expect((await checkNode(await context())).reason).toBe('KubeletNotResponding')
})
