import { compareNames, createMessage } from '@drover/protocol'
import { type AgentUpdateSettings, releaseIdOf, toAgentRelease } from '@drover/protocol/agent-update'
import {
  activeHostIds,
  hostUpdateView,
  readHostUpdateStatuses,
} from '../../hosts/agent-updates/host-states.ts'
import { manifestOf, bundledAgentReleasesOf } from '../../hosts/agent-updates/releases.ts'
import { changeAgentUpdates, setReleaseKey } from '../../hosts/agent-updates/settings.ts'
import type { Context } from '../../fleet/context.ts'
import { policyHoldOf, startAgentUpdate } from '../../automation/rollouts/start-agent-update.ts'
import { rolloutView } from '../../automation/rollouts/rollout-view.ts'
import type { Handlers } from '../types.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import type { SettingValue } from '../../store/setting-table.ts'

const signatureView = ({ signed }: SettingValue<'agent-updates'>): AgentUpdateSettings['signed'] => {
  const manifest = signed === null ? null : manifestOf(signed)
  if (signed === null || manifest === null) return null
  const { releases, signedAt, expiresAt } = manifest
  return { releases: releases.map(releaseIdOf), key: signed.key, signedAt, expiresAt }
}

const settingsView = async (context: Context): Promise<AgentUpdateSettings> => {
  const settings = await readSettingOrDefault(context.db, 'agent-updates')
  return {
    key: settings.key,
    policy: settings.policy,
    policyHeld: settings.policy === 'auto' ? await policyHoldOf(context, settings) : null,
    signed: signatureView(settings),
    releases: [...bundledAgentReleasesOf(context.assets).values()].map(toAgentRelease),
  }
}

export const agentUpdateHandlers: Handlers<'agent-update'> = {
  'agent-update.read': settingsView,

  'agent-update.list': async (context, { query }) => {
    const { key, rotations } = await readSettingOrDefault(context.db, 'agent-updates')
    const target = { agents: bundledAgentReleasesOf(context.assets), key: query.key ?? key, rotations }
    return (await readHostUpdateStatuses(context, activeHostIds(context.state), target))
      .map((standing) => hostUpdateView(context.state, standing))
      .toSorted((a, b) => compareNames(a.name, b.name))
  },

  'agent-update.start': async (context, { body, principal }) => {
    const rollout = await startAgentUpdate(context, body, principal.name)
    return { rollout: rollout === null ? null : rolloutView(rollout) }
  },

  'agent-update.key': async (context, { body, principal }) => {
    await setReleaseKey(context, body, principal.name)
    return settingsView(context)
  },

  'agent-update.policy': async (context, { body: { policy }, principal }) => {
    const event = createMessage('agent-update.policy', { who: principal.name, policy })
    await changeAgentUpdates(context, () => ({ policy }), event)
    return settingsView(context)
  },
}
