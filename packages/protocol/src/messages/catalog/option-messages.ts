/** Messages about the k3s options of a spec. `hint` is empty, or names the nearest known name. */
export const OPTION_MESSAGES = {
  'spec.option.unknown-common':
    "{field}: {name} isn't a k3s option that Drover knows. Servers get it, and skip it if k3s doesn't know it either. That would stop an agent, so agents get it only from agentOptions{hint}",
  'spec.option.unknown-server':
    "{field}: {name} isn't a k3s option that Drover knows. It is passed on, and a k3s server skips an option that it doesn't know{hint}",
  'spec.option.unknown-agent':
    "{field}: {name} isn't a k3s option that Drover knows. It is passed on, and a k3s agent doesn't start with an option that it doesn't know{hint}",
  'spec.option.unknown-flag':
    "{field}: {name} isn't a flag of {component} that Drover knows. It is passed on, and k3s doesn't start if {component} doesn't know it either{hint}",
  'spec.option.unknown-etcd':
    "{field}: {name} isn't a setting of {component} that Drover knows. It is passed on, and etcd ignores a setting that it doesn't know{hint}",
  'spec.option.unknown-gate':
    "{field}: {name} isn't a feature gate that Drover knows. It is passed on, and k3s doesn't start if Kubernetes doesn't know it either{hint}",
  'spec.option.unknown-value': "{field}: {name} isn't a value that Drover knows. It is passed on{hint}",
  'spec.option.unknown-component':
    "{field}: {name} isn't a component that k3s bundles. It is passed on, and only disables a manifest file of that name{hint}",
  'spec.option.risky': '{field} is {value}, so {risk}',
  'spec.option.audit-without-policy':
    'audit-log-path records nothing without a policy: add audit-policy-file to kube-apiserver-arg, and the policy to files',
  'spec.option.log-file':
    "with the option log, k3s writes nothing to the journal, so drover logs is empty and Drover can't say why k3s fails: add alsologtostderr: true",
} as const
