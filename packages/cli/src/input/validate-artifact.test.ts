import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { type ArtifactFile, artifactFileError } from './validate-artifact.ts'

/** Uses the running Node binary as a real amd64 or arm64 executable. */
const nodeBinary = (): ArtifactFile => {
  const head = new Uint8Array(512)
  const file = openSync(process.execPath, 'r')
  readSync(file, head, 0, 512, 0)
  closeSync(file)
  return {
    kind: 'k3s',
    arch: process.arch === 'arm64' ? 'arm64' : 'amd64',
    name: 'k3s',
    size: statSync(process.execPath).size,
    head,
  }
}
const text = (words: string): Uint8Array => new TextEncoder().encode(words)
const otherArch = (arch: string): 'amd64' | 'arm64' => (arch === 'amd64' ? 'arm64' : 'amd64')
const images = (name: string, head: Uint8Array): ArtifactFile => ({
  kind: 'images',
  arch: 'amd64',
  name,
  size: head.length,
  head,
})

it('a complete binary of the right architecture, or a script, is accepted as a k3s binary', () => {
  expect(artifactFileError(nodeBinary())).toBeNull()
  expect(artifactFileError({ ...nodeBinary(), head: text('#!/bin/sh\n'), size: 10 })).toBeNull()
})

it.each<[string, Partial<ArtifactFile>, RegExp]>([
  ['nothing', { size: 0, head: new Uint8Array() }, /empty/],
  ['a text', { head: text('node-1\n') }, /isn't a program/],
  ['an archive', { head: gzipSync('x') }, /--kind images/],
  ['another machine', { arch: otherArch(nodeBinary().arch) }, /add --arch/],
  ['the first part of a program', { size: 100_000 }, /incomplete/],
  ['less than a header', { head: nodeBinary().head.subarray(0, 20), size: 20 }, /incomplete/],
  [
    'a machine that k3s is not made for',
    { head: nodeBinary().head.with(18, 0x08) },
    /neither amd64 nor arm64/,
  ],
])('artifactFileError rejects %s as a k3s binary', (_name, patch, fault) =>
  expect(artifactFileError({ ...nodeBinary(), ...patch })).toMatch(fault),
)

it('container images are accepted only in an archive with an extension that k3s recognises', () => {
  const tar = new Uint8Array(512)
  tar.set(text('ustar'), 257)
  expect(artifactFileError(images('a.tar', tar))).toBeNull()
  expect(artifactFileError(images('a.tar.gz', gzipSync('x')))).toBeNull()
  expect(artifactFileError(images('a.tar.zst', new Uint8Array([0x28, 0xb5, 0x2f, 0xfd])))).toBeNull()
  expect(artifactFileError(images('images', tar))).toMatch(/has to end in/)
  expect(artifactFileError(images('a.tar', text('node-1\n')))).toMatch(/isn't an archive/)
})
