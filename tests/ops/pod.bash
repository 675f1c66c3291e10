# SPDX-License-Identifier: Apache-2.0
# Runs the containers of the chart as a kubelet would: with their user, variables and volumes. Sourced after
# container.bash. The claim NAME is $home/volumes/NAME, and the files of a secret come from $home/secrets/NAME.
# A projected ConfigMap has the one file $home/configmaps/NAME.

guide_pages=("$CRETO_ROOT"/docs/{guides/kubernetes,reference/chart}.md)
guide_values() { # all blocks of YAML in those pages, without the indentation of a step
    awk '/^ *```/ {start = /```yaml/ ? index($0, "`") : 0; next} start {print substr($0, start)}' \
        "${guide_pages[@]}"
}
guide_commands() { # guide_commands HEADING: the other blocks of that section
    awk -v heading="## $1" '/^## / {chosen = $0 == heading} {sub(/^ +/, "")}
        /^```/ {fence = fence ? "" : $0; next} chosen && fence == "```"' "${guide_pages[@]}"
}
grow_genesis() { "$CRETO_ROOT"/{.deps/python/bin/python,tests/ops/grow_genesis.py} "$@"; }
render() { chart=$(tools/ops --chart "$@"); }
object() { # object KIND NAME [FILTER]: of $chart
    jq -cr --arg kind "$1" --arg name "$2" "select(.kind == \$kind and .metadata.name == \$name) | ${3:-.}" \
        <<<"$chart" | grep .
}

make_volume() { # make_volume GROUP KIND NAME [MODE|CONFIGMAP...]: as fsGroup leaves it
    local folder=$home/volumes/$3 file
    [[ $2 == claim ]] || folder=$home/volumes/$2-$3
    [ -e "$folder" ] || install -d -g "$1" -m 2775 "$folder"
    case $2 in
        secret)
            install -D -g "$1" -m "$(printf %o $(($4 | 0440)))" -t "$folder/..data" "$home/secrets/$3"/* &&
                env -C "$folder" sh -c 'chmod 755 ..data; ln -sf ..data/* .' ;;
        projected)
            rm -rf "$folder"/{..data,*} && mkdir "$folder/..data" || return
            for file in "${@:4}"; do
                [ -e "$home/configmaps/$file" ] || continue
                install -m 644 "$home/configmaps/$file" "$folder/..data" && ln -s "..data/$file" "$folder" || return
            done ;;
        configMap) # a running container never sees half a file
            for file in $(object ConfigMap "$3" '.binaryData | keys[]'); do
                object ConfigMap "$3" ".binaryData[\"$file\"]" | base64 -d >"$folder.new" &&
                    mv "$folder.new" "$folder/$file" || return
            done ;;
    esac
}

# container KIND NAME CONTAINER [POD]: makes its volumes, and prints the JSON for `contain`. POD names the claims
# that a StatefulSet makes from its templates. The init containers for the genesis run first, on the host `job`.
container() {
    local name
    for name in $(object "$1" "$2" '.. | .initContainers?[]?.name | select(startswith("genesis-"))'); do
        install -D /bin/busybox "$home/volumes/catImage/busybox" # a static program
        ln -sf busybox "$home/volumes/catImage/cat"
        contain job "$(describe_container "$1" "$2" "$name" "${4:-}")" >/dev/null || return
    done
    describe_container "$@"
}
describe_container() {
    local pod volume
    pod=$(object "$1" "$2" | jq -e --arg name "$3" --arg pod "${4:-}" '
        [.spec.volumeClaimTemplates[]?.metadata.name | {name: ., persistentVolumeClaim: {claimName: "\(.)-\($pod)"}}]
            as $claims |
        .metadata.name as $owner | (.spec.jobTemplate // .).spec.template.spec | .volumes += $claims |
        (.volumes[] | select(.emptyDir)) |= {name, persistentVolumeClaim: {claimName: "\(.name)-\($owner)"}} |
        .container = ((.initContainers[]?, .containers[]) | select(.name == $name))') || return
    while read -r -a volume; do make_volume "${volume[@]}" || return; done < <(jq -r '
        "\(.securityContext.fsGroup) " + (.volumes[] | (.persistentVolumeClaim // empty | "claim \(.claimName)"),
            (.secret // empty | "secret \(.secretName) \(.defaultMode // 420)"),
            (select(.projected) | "projected \(.name) \([.projected.sources[].configMap.name] | join(" "))"),
            (.configMap // empty | "configMap \(.name)"))' <<<"$pod")
    jq '(.volumes | INDEX(.name) | map_values(.persistentVolumeClaim.claimName //
            (select(.projected) | "projected-\(.name)") //
            (.secret // empty | "secret-\(.secretName)") // "configMap-\(.configMap.name)")) as $folder |
        (.securityContext + .container.securityContext) as $ids | .container |
        {Cmd: .args, Env: [.env[]? | "\(.name)=\(.value)"], User: "\($ids.runAsUser):\($ids.runAsGroup)",
         Mounts: [.volumeMounts[] | [$folder[.name], .mountPath, if .readOnly then "ro" else "rw" end]]} +
        ({WorkingDir: .workingDir} | del(.[] | nulls)) + {command} |
        if .command then .Entrypoint = ["/bin/busybox"] | .Cmd = .command | .Mounts += [["catImage", "/bin", "ro"]]
        else . end' <<<"$pod"
}

passes_probes() { # passes_probes KIND NAME HOST: like a kubelet, it has no token and accepts any certificate
    local urls url
    urls=$(object "$1" "$2" '.. | .httpGet? // empty | "\(.scheme // "HTTP")://HOST:\(.port)\(.path)"') || return
    for url in $urls; do curl --noproxy '*' -skfo /dev/null "${url/HOST/$3}" || return; done
}
