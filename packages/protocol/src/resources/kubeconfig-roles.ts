import type { ApiRole } from '../api/roles.ts'

/** The roles of a personal kubeconfig, from least to most privileged. */
export const KUBERNETES_ROLES = ['view', 'edit', 'admin'] as const
export type KubernetesRole = (typeof KUBERNETES_ROLES)[number]

/** The ClusterRole that each role is bound to, in all namespaces. */
export const CLUSTER_ROLES: Readonly<Record<KubernetesRole, string>> = {
  view: 'view',
  edit: 'edit',
  admin: 'cluster-admin',
}

const KUBERNETES_ROLES_BY_API_ROLE: Readonly<Record<ApiRole, readonly KubernetesRole[]>> = {
  viewer: ['view'],
  auditor: ['view'],
  planner: ['view'],
  operator: ['view', 'edit'],
  admin: KUBERNETES_ROLES,
}

/** The Kubernetes roles that an API token with this role may get. */
export const kubernetesRolesOf = (role: ApiRole): readonly KubernetesRole[] =>
  KUBERNETES_ROLES_BY_API_ROLE[role]

/** The lifetime of a personal kubeconfig. Kubernetes doesn't sign certificates for less than ten minutes. */
export const KUBECONFIG_MINUTES = { min: 10, default: 480, max: 10_080, everyday: 525_600 } as const
