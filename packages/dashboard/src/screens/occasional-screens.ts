// These screens are loaded when the first of them is opened, which keeps a first visit small.
import { AlertsScreen } from './alerts.tsx'
import { KubeconfigScreen } from './kubeconfig.tsx'
import { AuditLogScreen } from './log.tsx'
import { PhoneScreen } from './phone.tsx'
import { PortsScreen } from './ports.tsx'
import { RolloutListScreen, RolloutScreen } from './rollouts.tsx'
import { TemplateListScreen, TemplateScreen } from './templates.tsx'
import { TokensScreen } from './tokens.tsx'

export const OCCASIONAL_SCREENS = {
  alerts: AlertsScreen,
  kubeconfig: KubeconfigScreen,
  log: AuditLogScreen,
  phone: PhoneScreen,
  ports: PortsScreen,
  rollout: RolloutScreen,
  rollouts: RolloutListScreen,
  template: TemplateScreen,
  templates: TemplateListScreen,
  tokens: TokensScreen,
} as const
