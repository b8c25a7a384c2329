import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { zstdCompressSync } from 'node:zlib'
import { ADDON_CHARTS, k3sBinaryAssetName, VIP_SETTINGS } from '@drover/protocol'
import { runOrThrow } from '../command.ts'
import { packEmptyImages } from './image-archive.ts'
import type { LabInternet } from './lab-internet.ts'
import { pushArchives } from './mock-registry.ts'
import { publishFile, publishK3sAssets } from './mock-releases.ts'

const ADDON_REGISTRY = 'quay.io'

/** The names that `publishEmptyAddons` needs for the outside machine. */
export const ADDON_HOSTS = [
  ...Object.values(ADDON_CHARTS).map(({ repo }) => new URL(repo).host),
  ADDON_REGISTRY,
  VIP_SETTINGS.image.replace(/\/.*/, ''),
]

/** The images of a k3s release, as its air-gap archive names them. */
const K3S_IMAGES = [
  'klipper-helm',
  'klipper-lb',
  'local-path-provisioner',
  'mirrored-coredns-coredns',
  'mirrored-library-busybox',
  'mirrored-library-traefik',
  'mirrored-metrics-server',
  'mirrored-pause',
].map((name) => `rancher/${name}:1.0`)

const newFolder = ({ folder }: LabInternet, name: string): string => {
  const path = join(folder, 'work', name)
  mkdirSync(path, { recursive: true })
  return path
}

/**
 * Publishes a k3s release for both architectures, with empty images and a binary that only prints its
 * version.
 */
export const publishEmptyK3s = async (internet: LabInternet, version: string): Promise<void> => {
  const images = readFileSync(await packEmptyImages(newFolder(internet, 'k3s'), K3S_IMAGES))
  for (const arch of ['amd64', 'arm64'] as const)
    publishK3sAssets(
      internet,
      { version, arch },
      {
        [k3sBinaryAssetName(arch)]: Buffer.from(`#!/bin/sh\necho 'k3s version ${version} (lab)'\n`),
        [`k3s-airgap-images-${arch}.tar.zst`]: zstdCompressSync(images),
      },
    )
}

type ChartRelease = Readonly<Record<'repo' | 'chart' | 'version', string>>

/** Makes a chart the only one of its repository. It has one pod, whose image has the chart's name. */
export const publishEmptyChart = async (
  internet: LabInternet,
  { repo, chart, version }: ChartRelease,
  tag = '1.0',
): Promise<void> => {
  const metadata = { apiVersion: 'v2', name: chart, version }
  const pod = { kind: 'Pod', spec: { containers: [{ image: `${ADDON_REGISTRY}/lab/${chart}:${tag}` }] } }
  const charts = newFolder(internet, 'charts')
  writeFileSync(join(newFolder(internet, `charts/${chart}/templates`), 'pod.yaml'), JSON.stringify(pod))
  writeFileSync(join(charts, chart, 'Chart.yaml'), JSON.stringify(metadata))
  const file = `${chart}-${version}.tgz`
  await runOrThrow(['tar', '-czf', file, chart], { cwd: charts })
  publishFile(internet, `${repo}/${file}`, readFileSync(join(charts, file)))
  const index = { apiVersion: 'v1', entries: { [chart]: [{ ...metadata, urls: [file] }] } }
  publishFile(internet, `${repo}/index.yaml`, JSON.stringify(index))
}

/** Publishes a chart for each built-in add-on at its pinned version, and empty images for those and kube-vip. */
export const publishEmptyAddons = async (internet: LabInternet): Promise<void> => {
  const charts = Object.values(ADDON_CHARTS)
  for (const chart of charts) await publishEmptyChart(internet, chart)
  const images = [...charts.map(({ chart }) => `${ADDON_REGISTRY}/lab/${chart}:1.0`), VIP_SETTINGS.image]
  await pushArchives(internet, [await packEmptyImages(newFolder(internet, 'images'), images)])
}
