import { hostname } from 'node:os'
import { AGENT_CAPABILITY, capabilityEntry, TO_AGENT_SCHEMAS } from '@drover/protocol'
import type { HelloFacts } from '@drover/protocol/wire'
import type { BootInfo } from '../state/boot-count.ts'
import { fileDigest } from '../shared/file-digest.ts'
import { readMachineHashes } from './machine-hashes.ts'

/** Inputs of the HELLO message: values fixed for the life of the process, and getters for the rest. */
export type HelloSources = {
  readonly version: string
  readonly bundle: string
  readonly policy: string
  readonly boot: BootInfo
  readonly journalHead: () => Promise<HelloFacts['journalHead']>
  readonly maxEpochSeen: () => Promise<number>
}

/**
 * Returns a reader for the facts in HELLO. It is called for each connection, because policy, journal and
 * hardware can change.
 */
export const createHelloFacts = (sources: HelloSources): (() => Promise<HelloFacts>) => {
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
    takes: [...Object.keys(TO_AGENT_SCHEMAS), capabilityEntry(AGENT_CAPABILITY)],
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
