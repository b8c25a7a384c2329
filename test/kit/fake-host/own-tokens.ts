import { copyFileSync } from 'node:fs'
import { K3S } from '@drover/protocol'

/** Writes k3s's own record of the tokens that it started with, as a real server does at each start. */
export const putOwnTokens = (root: string): void => {
  copyFileSync(`${root}${K3S.serverToken}`, `${root}${K3S.data}/server/token`)
  copyFileSync(`${root}${K3S.agentToken}`, `${root}${K3S.data}/server/agent-token`)
}
