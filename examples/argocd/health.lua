-- SPDX-License-Identifier: Apache-2.0
-- A health check for Argo CD. docs/guides/gitops.md lists the kinds, and shows how to install it.
local health = {status = "Progressing", message = "No controller has seen the last change yet"}
if obj.status == nil or obj.status.observedGeneration ~= obj.metadata.generation then
  return health
end
for _, condition in ipairs(obj.status.conditions or {}) do
  if condition.type == "Paused" and condition.status == "True" then
    return {status = "Suspended", message = condition.message}
  elseif condition.type == "Reconciling" then
    health = {status = condition.status == "False" and "Healthy" or "Progressing", message = condition.message}
  end
end
return health
