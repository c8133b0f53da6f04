-- The part of Redis' script library that is easier to write in Lua. `native` has the functions of the model.
local native = ...
local _G, globals = _G, {}
local coroutine = coroutine
local error, pcall, setmetatable, tostring, type, xpcall = error, pcall, setmetatable, tostring, type, xpcall

for _, name in ipairs {
  '_VERSION', 'assert', 'collectgarbage', 'error', 'gcinfo', 'getmetatable', 'ipairs', 'load',
  'loadstring', 'next', 'pairs', 'rawequal', 'rawget', 'rawset', 'select', 'setmetatable', 'tonumber', 'tostring',
  'type', 'unpack',
} do
  globals[name] = _G[name]
end

local function refuse_change()
  error('Attempt to modify a readonly table', 2)
end

local function read_only(library)
  return setmetatable({}, { __index = library, __newindex = refuse_change })
end

math.random, math.randomseed = native.random, native.seed
setmetatable(string, { __newindex = refuse_change })
globals._G = _G
globals.string = string
globals.bit = read_only(native.bit)
globals.cjson = read_only(native.cjson)
globals.math = read_only(math)
globals.redis = read_only(native.redis)
globals.table = read_only(table)

-- A script cannot catch the error that ends it after too many instructions.
local function unless_exhausted(...)
  native.check_instructions()
  return ...
end

-- Scripts get errors of commands as their text.
function globals.pcall(...)
  local function unpacked(succeeded, result, ...)
    if not succeeded then
      result = native.caught(result)
      if type(result) == 'table' and result.err then
        result = result.err
      end
    end
    return succeeded, result, ...
  end
  return unpacked(unless_exhausted(pcall(...)))
end

function globals.xpcall(run, handle)
  return unless_exhausted(xpcall(run, function(failure)
    return handle(native.caught(failure))
  end))
end

globals.coroutine = read_only(setmetatable({
  resume = function(...)
    return unless_exhausted(coroutine.resume(...))
  end,
}, { __index = coroutine }))

for name in pairs(_G) do
  _G[name] = nil
end
setmetatable(_G, {
  __index = function(_, name)
    local value = globals[name]
    if value == nil then
      native.missing(name)
      error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
    end
    return value
  end,
  __newindex = refuse_change,
})

local function describe(failure)
  failure = native.caught(failure)
  local text = type(failure) == 'table' and tostring(failure.err) or 'ERR ' .. tostring(failure)
  local line = native.line()
  return line and text .. ' script: {digest}, on @user_script:' .. line .. '.' or text
end

return function(script, keys, arguments)
  globals.KEYS, globals.ARGV = keys, arguments
  return xpcall(script, describe)
end
