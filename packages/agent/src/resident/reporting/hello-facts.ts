import { hostname } from 'node:os'
import { createHash } from 'node:crypto'
import { closeSync, openSync, readSync } from 'node:fs'
import { AGENT_CAPABILITY, encodeCapabilityLevel, TO_AGENT_SCHEMAS } from '@drover/protocol'
import type { HelloFacts } from '@drover/protocol/wire'
import type { BootInfo } from '../state/boot-count.ts'
import { readMachineHashes } from './machine-hashes.ts'

const CHUNK_BYTES = 65_536

/**
 * Returns a file's SHA-256 as hex, or null if it can't be read. Reads in small chunks to avoid creating
 * garbage.
 */
const fileDigest = (path: string): string | null => {
  const hash = createHash('sha256')
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  let file = -1
  try {
    file = openSync(path, 'r')
    for (let read = readSync(file, buffer); read > 0; read = readSync(file, buffer))
      hash.update(buffer.subarray(0, read))
    return hash.digest('hex')
  } catch {
    return null
  } finally {
    if (file >= 0) closeSync(file)
  }
}

/** Inputs of the HELLO message: values fixed for the life of the process, and getters for the rest. */
export type HelloFactSources = {
  readonly version: string
  readonly bundle: string
  readonly policy: string
  readonly boot: BootInfo
  readonly journalHead: () => Promise<HelloFacts['journalHead']>
  readonly maxEpochSeen: () => Promise<number>
}

/**
 * Returns a reader of the host details sent in the handshake's HELLO message. It is called for each
 * connection, because the policy file, the step journal and the hardware can change.
 */
export const createHelloFactsReader = (sources: HelloFactSources): (() => Promise<HelloFacts>) => {
  const bundleSha256 = fileDigest(sources.bundle)
  return async () => ({
    agentVersion: sources.version,
    bundleSha256,
    policyDigest: fileDigest(sources.policy),
    bootId: sources.boot.bootId,
    bootCount: sources.boot.count,
    journalHead: await sources.journalHead(),
    maxEpochSeen: await sources.maxEpochSeen(),
    sealSerial: 0,
    successionSerial: 0,
    machine: readMachineHashes(),
    hostname: sanitizeHostname(hostname()),
    takes: [...Object.keys(TO_AGENT_SCHEMAS), encodeCapabilityLevel(AGENT_CAPABILITY)],
  })
}

/** Makes a hostname valid for HELLO. Invalid characters become dashes, and an empty result becomes `host`. */
export const sanitizeHostname = (name: string): string => {
  const clean = name
    .replaceAll(/[^A-Za-z0-9.-]/g, '-')
    .replace(/^[.-]+/, '')
    .slice(0, 253)
  return clean.replace(/[.-]+$/, '') || 'host'
}
