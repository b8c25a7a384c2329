import { copyFileSync } from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'

/** Writes k3s's own record of the tokens that it started with, as a real server does at each start. */
export const writeK3sTokenFiles = (root: string): void => {
  copyFileSync(`${root}${K3S_LAYOUT.serverToken}`, `${root}${K3S_LAYOUT.data}/server/token`)
  copyFileSync(`${root}${K3S_LAYOUT.agentToken}`, `${root}${K3S_LAYOUT.data}/server/agent-token`)
}
