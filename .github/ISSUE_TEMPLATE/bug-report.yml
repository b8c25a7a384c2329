name: Bug report
description: Drover did something wrong, or its advice didn't work
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Issues are public. Leave out tokens, kubeconfigs and recovery keys, and report a vulnerability as SECURITY.md says.
  - type: textarea
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands that you typed, and say whether data was lost or an application was down.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Versions and status
      description: The output of `drover version`, `drover get versions` and `drover status`, as far as they work.
      render: text
    validations:
      required: true
  - type: input
    attributes:
      label: Hosts
      description: Their number, distribution and architecture, and where they run.
  - type: textarea
    attributes:
      label: Spec
      description: The output of `drover get spec CLUSTER`. Check it for passwords first.
      render: yaml
